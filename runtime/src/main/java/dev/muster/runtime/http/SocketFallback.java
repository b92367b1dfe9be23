package dev.muster.runtime.http;

import java.util.Locale;

/** Why a stream that could have used a WebSocket uses HTTP. The page's script reports the reasons that only it knows. */
enum SocketFallback {
    PROXY("its request came through a proxy. Set muster.web-sockets = streams to give each page one WebSocket"),
    STOPPING("this node is stopping"),
    SIZE("its URL exceeds 16 KiB, or its headers 128 KiB"),
    OFFER("a proxy has removed the response header Muster-Socket, or rewritten more of the path than its prefix"),
    HANDSHAKE("its page could not open a WebSocket. Check that every proxy passes the headers Upgrade and Connection,"
            + " and the paths /muster/socket and /entities/socket"),
    TICKET("the node with the page's WebSocket could not fetch the request from the node that had received it."
            + " This is expected while nodes fail or are upgraded. Otherwise, check that they form one cluster"),
    REFUSED("the node with the page's WebSocket refused it, for example at its limit of streams");

    private final String explanation;

    SocketFallback(String explanation) {
        this.explanation = explanation;
    }

    String label() {
        return name().toLowerCase(Locale.ROOT);
    }

    String explanation() {
        return explanation;
    }
}
