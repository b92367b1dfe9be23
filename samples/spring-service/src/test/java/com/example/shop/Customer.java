package com.example.shop;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.util.concurrent.atomic.AtomicInteger;

/** A client that keeps adding tea to its own cart through one process, until it is stopped or the connection fails. */
final class Customer {
    static final String TEA = "{\"item\":\"tea\"}";

    final String cart;
    final AtomicInteger acknowledged = new AtomicInteger();
    /** The number of responses with a status other than 200. */
    final AtomicInteger failed = new AtomicInteger();

    private final Thread thread;
    private volatile boolean isStopped;

    Customer(ShopProcess shop, String id) throws IOException {
        cart = "/carts/" + id;
        URI address = shop.application(cart);
        thread = new Thread(() -> buy(address));
        thread.setDaemon(true);
        thread.start();
    }

    static HttpRequest.Builder addTea(URI cart) {
        return HttpRequest.newBuilder(cart)
                .header("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString(TEA));
    }

    private void buy(URI address) {
        try {
            while (!isStopped) {
                (ShopProcess.send(addTea(address)).statusCode() == 200 ? acknowledged : failed).incrementAndGet();
            }
        } catch (IOException | InterruptedException gone) {
            isStopped = true;
        }
    }

    void stop() {
        isStopped = true;
    }

    void awaitEnd() throws InterruptedException {
        thread.join();
    }
}
