package dev.muster.runtime.http;

import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;

/**
 * How a page's stream gets onto its WebSocket. The page first requests the stream over HTTP, and says in {@code Accept}
 * that it could use a socket. The server then only tells it where the socket is, and gives it a {@linkplain
 * SocketTickets ticket} for the request. A server without a socket just sends the stream, so it costs no extra request.
 * Thread safe.
 */
final class SocketOffers {
    private static final String OFFER_HEADER = "Muster-Socket";

    private final SocketPolicy policy;
    private final HttpService service;
    private final NodeSockets node;
    private final BooleanSupplier isServing;

    SocketOffers(SocketPolicy policy, HttpService service, NodeSockets node, BooleanSupplier isServing) {
        this.policy = policy;
        this.service = service;
        this.node = node;
        this.isServing = isServing;
    }

    boolean admitsHandshake(RequestHead upgrade) {
        return policy.allows(upgrade) && isServing.getAsBoolean() && service.admitToSocket(upgrade) != null;
    }

    /** Returns the offer with which to answer a request, or null if the request is to be served over HTTP. */
    @Nullable
    Response offerFor(RequestHead request, ConnectionResponder responder) {
        String accept = request.header("Accept").orElse("");
        if (!request.method().equals("GET") || !accept.contains("muster-") || policy == SocketPolicy.OFF) {
            return null;
        }
        for (SocketFallback reported : SocketFallback.values()) {
            if (accept.contains("muster-fallback=" + reported.label())) {
                return fallBack(responder, reported);
            }
        }
        Map<String, String> siteHeaders = accept.contains("muster-socket=1") ? service.admitToSocket(request) : null;
        if (siteHeaders == null) {
            return null;
        } else if (!policy.allows(request)) {
            return fallBack(responder, SocketFallback.PROXY);
        } else if (!isServing.getAsBoolean()) {
            return fallBack(responder, SocketFallback.STOPPING);
        }
        String ticket = node.tickets().issue(service.socketPath(), request);
        if (ticket == null) {
            return fallBack(responder, SocketFallback.SIZE);
        }
        Map<String, String> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        headers.putAll(siteHeaders);
        // The request's path lets the page find a prefix that a proxy has removed.
        headers.put(
                OFFER_HEADER, String.join(" ", service.socketPath(), request.rawPath(), cookiesOf(request), ticket));
        headers.put("Access-Control-Expose-Headers", OFFER_HEADER);
        headers.put("Cache-Control", "no-store");
        return new Response(204, headers, new byte[0]);
    }

    /** A request that HTTP refuses too is no fallback. */
    private @Nullable Response fallBack(ConnectionResponder responder, SocketFallback reason) {
        responder.whenStreamStarts(() -> node.recordFallback(reason));
        return null;
    }

    /**
     * Returns the request that a message stands for, or an empty value if the page must use HTTP.
     *
     * <p>A message without a ticket is a call. It has the headers of the handshake, so it is refused if the page has
     * seen other cookies since then.
     */
    CompletionStage<Optional<RequestHead>> resolve(SocketMessage message, RequestHead handshake) {
        String ticket = message.headers().getOrDefault(SocketTickets.HEADER, "");
        if (SocketTickets.isTicket(ticket)) {
            return node.tickets().redeem(service.socketPath(), ticket);
        }
        String cookies = message.headers().get(SocketMessage.COOKIES_HEADER);
        boolean isAllowed = policy == SocketPolicy.ON && (cookies == null || cookies.equals(cookiesOf(handshake)));
        return CompletableFuture.completedStage(isAllowed ? Optional.of(message.toHead(handshake)) : Optional.empty());
    }

    /** Returns a digest that shows a change of the cookies, but is too short to reveal them to a script. */
    private static String cookiesOf(RequestHead request) {
        CRC32 digest = new CRC32();
        digest.update(SocketHandshake.sha1(request.header("Cookie").orElse("")));
        return Long.toHexString(digest.getValue());
    }
}
