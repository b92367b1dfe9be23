package dev.muster.spring.api;

import dev.muster.runtime.api.Caller;
import dev.muster.spring.sse.SignedInUsers;
import java.net.InetAddress;
import java.security.Principal;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The other end of a connection, as it was before Spring applied the forwarding headers. Spring replaces the remote
 * address with what those headers claim and then hides them, so a request from another machine could pass for a local
 * one.
 *
 * @param address null if it is not known
 * @param forwardingHeaders the request's {@code Forwarded} and {@code X-Forwarded-*} headers
 */
record Peer(@Nullable InetAddress address, Map<String, List<String>> forwardingHeaders) {
    static final Peer UNKNOWN = new Peer(null, Map.of());

    private static final String FORWARDING_PREFIX = "X-Forwarded-";

    static boolean isForwardingHeader(String name) {
        return name.equalsIgnoreCase("Forwarded")
                || name.regionMatches(true, 0, FORWARDING_PREFIX, 0, FORWARDING_PREFIX.length());
    }

    /** Combines this with what the application's filters have made of the request. */
    Caller toCaller(
            Map<String, List<String>> filteredHeaders,
            @Nullable Principal principal,
            X509Certificate @Nullable [] certificates) {
        Map<String, List<String>> headers = filteredHeaders;
        if (!forwardingHeaders.isEmpty()) {
            headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
            headers.putAll(filteredHeaders);
            headers.putAll(forwardingHeaders);
        }
        Caller caller = Caller.of(address, headers);
        if (certificates != null) {
            caller = caller.withCertificates(List.of(certificates));
        }
        String name = principal == null || SignedInUsers.isAnonymous(principal) ? null : principal.getName();
        return name == null ? caller : caller.withPrincipal(name);
    }
}
