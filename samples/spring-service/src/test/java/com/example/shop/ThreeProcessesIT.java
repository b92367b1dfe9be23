package com.example.shop;

import static com.example.shop.ShopProcess.get;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.jayway.jsonpath.JsonPath;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs three processes of the fat jar on one SQLite file, while customers send requests to each of them. */
class ThreeProcessesIT {
    private static final String TRACE = "0af7651916cd43dd8448eb211c80319c";

    private final List<ShopProcess> shops = new ArrayList<>();

    @AfterEach
    void killAll() throws InterruptedException {
        for (ShopProcess shop : shops) {
            shop.process().destroyForcibly().waitFor();
        }
    }

    @Test
    @Timeout(value = 15, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void a_kill_loses_no_acknowledged_writes_and_a_sigterm_does_not_fail_requests(@TempDir Path data)
            throws Exception {
        List<Integer> ports = freePorts();
        for (int port : ports) {
            shops.add(ShopProcess.start(port, ports, data));
        }
        for (ShopProcess shop : shops) {
            eventually(shop::isReady);
        }
        ShopProcess killed = shops.get(0);
        ShopProcess stopped = shops.get(1);
        ShopProcess last = shops.get(2);
        showsTracesAndMetrics(last);

        List<Customer> early = customers("early", shops);
        awaitProgress(early);
        killed.process().destroyForcibly().waitFor();
        eventually(() -> stopped.log().contains("is removed") && last.log().contains("is removed"));

        List<Customer> late = customers("late", List.of(stopped, last));
        awaitProgress(late);
        stopInOrder(stopped);
        awaitProgress(late.subList(late.size() / 2, late.size()));

        List<Customer> all = Stream.concat(early.stream(), late.stream()).toList();
        all.forEach(Customer::stop);
        for (Customer customer : all) {
            customer.awaitEnd();
            // A request that failed or got no response may or may not have been stored.
            int acknowledged = customer.acknowledged.get();
            assertThat(itemsIn(last, customer)).isBetween(acknowledged, acknowledged + customer.failed.get() + 1);
        }
        assertThat(late).allSatisfy(customer -> assertThat(customer.failed).hasValue(0));
    }

    private static void showsTracesAndMetrics(ShopProcess shop) throws Exception {
        HttpResponse<String> answer = ShopProcess.send(Customer.addTea(shop.application("/carts/traced"))
                .header("traceparent", "00-" + TRACE + "-b7ad6b7169203331-01"));

        assertThat(answer.body()).isEqualTo("{\"items\":1,\"cents\":250}");
        assertThat(get(shop.application("/sold")).body()).isEqualTo("1");
        assertThat(get(shop.management("/metrics")).body()).contains("muster_lease_seconds");
        eventually(() -> shop.log().contains("'ask Cart.Add' : " + TRACE));
        assertThat(get(shop.management("/actuator/prometheus")).body()).contains("muster_ask_total{");
    }

    /**
     * Sends SIGTERM while the console is open and a request is in progress. The request is completed only after the
     * node has had time to leave the cluster, and must still succeed.
     */
    private static void stopInOrder(ShopProcess shop) throws Exception {
        URI cart = shop.application("/carts/slow");
        InputStream console = ShopProcess.CLIENT
                .send(
                        HttpRequest.newBuilder(shop.management("/console/events"))
                                .build(),
                        HttpResponse.BodyHandlers.ofInputStream())
                .body();
        assertThat(new String(console.readNBytes(100), UTF_8)).contains("snapshot");
        try (Socket slow = new Socket(cart.getHost(), cart.getPort())) {
            String head = "POST " + cart.getPath() + " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n"
                    + "Content-Type: application/json\r\nExpect: 100-continue\r\n"
                    + "Content-Length: " + Customer.TEA.length() + "\r\n\r\n";
            slow.getOutputStream().write(head.getBytes(UTF_8));
            assertThat(new String(slow.getInputStream().readNBytes(12), UTF_8)).isEqualTo("HTTP/1.1 100");

            shop.process().destroy();
            eventually(() -> shop.log().contains("Commencing graceful shutdown"));
            assertThat(shop.process().waitFor(4, TimeUnit.SECONDS)).isFalse();
            slow.getOutputStream().write(Customer.TEA.getBytes(UTF_8));

            assertThat(slow.getInputStream()).asString(UTF_8).contains("HTTP/1.1 200", "\"items\":1");
        }
        assertThat(shop.process().waitFor()).isEqualTo(143);
        console.close();
    }

    /** Starts four customers for each process, and returns them in the order of the processes. */
    private static List<Customer> customers(String name, List<ShopProcess> shops) throws IOException {
        List<Customer> customers = new ArrayList<>();
        for (int i = 0; i < 4 * shops.size(); i++) {
            customers.add(new Customer(shops.get(i / 4), name + "-" + i));
        }
        return customers;
    }

    private static void awaitProgress(List<Customer> customers) {
        for (Customer customer : customers) {
            int before = customer.acknowledged.get();
            eventually(() -> customer.acknowledged.get() >= before + 5);
        }
    }

    private static int itemsIn(ShopProcess shop, Customer customer) throws Exception {
        URI cart = shop.application(customer.cart);
        HttpResponse<String> answer =
                await().atMost(Duration.ofMinutes(5)).until(() -> get(cart), shown -> shown.statusCode() == 200);
        return JsonPath.read(answer.body(), "$.items");
    }

    private static void eventually(Callable<Boolean> condition) {
        await().atMost(Duration.ofMinutes(5)).until(condition);
    }

    private static List<Integer> freePorts() throws IOException {
        InetAddress loopback = InetAddress.getLoopbackAddress();
        try (ServerSocket first = new ServerSocket(0, 1, loopback);
                ServerSocket second = new ServerSocket(0, 1, loopback);
                ServerSocket third = new ServerSocket(0, 1, loopback)) {
            return List.of(first.getLocalPort(), second.getLocalPort(), third.getLocalPort());
        }
    }
}
