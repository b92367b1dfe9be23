package dev.muster.spring.api;

import dev.muster.membership.address.HostName;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletRequestWrapper;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Finds the {@link Peer} of a servlet request, on which WebFlux can run too. */
final class ServletPeers {
    /** Tomcat's {@code RemoteIpValve} sets this on every request from an address that it trusts to be a proxy. */
    private static final String FORWARDED_ATTRIBUTE = "org.apache.tomcat.request.forwarded";

    private ServletPeers() {}

    static Peer of(HttpServletRequest request) {
        HttpServletRequest original = unwrap(request);
        return new Peer(addressOf(original), headersOf(original, Peer::isForwardingHeader));
    }

    static Map<String, List<String>> headersOf(HttpServletRequest request, Predicate<String> isWanted) {
        Map<String, List<String>> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        for (String name : Collections.list(request.getHeaderNames())) {
            if (isWanted.test(name)) {
                headers.put(name, Collections.list(request.getHeaders(name)));
            }
        }
        return headers;
    }

    /**
     * Unlike a filter, the valve modifies the original request. Behind it, a direct request from this machine looks
     * exactly like one that claims {@code X-Forwarded-For: 127.0.0.1}, so a loopback address counts as unknown.
     */
    static @Nullable InetAddress addressOf(HttpServletRequest original) {
        InetAddress address = parseAddress(original.getRemoteAddr());
        return address != null && address.isLoopbackAddress() && original.getAttribute(FORWARDED_ATTRIBUTE) != null
                ? null
                : address;
    }

    private static HttpServletRequest unwrap(HttpServletRequest request) {
        return request instanceof HttpServletRequestWrapper wrapper
                        && wrapper.getRequest() instanceof HttpServletRequest inner
                ? unwrap(inner)
                : request;
    }

    /** The text may come from a header, so it must not cause a DNS lookup. */
    private static @Nullable InetAddress parseAddress(@Nullable String text) {
        try {
            return text != null && HostName.of(text).isIpLiteral() ? InetAddress.getByName(text) : null;
        } catch (UnknownHostException malformed) {
            return null;
        }
    }
}
