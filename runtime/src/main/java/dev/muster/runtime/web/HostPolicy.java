package dev.muster.runtime.web;

import dev.muster.membership.address.HostName;
import dev.muster.membership.wire.Unicode;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Decides which Host and Origin headers the server accepts. A page from another site can make a browser send requests
 * to a loopback port, for example through DNS rebinding. Such requests carry that site's name in one of the two
 * headers, and are rejected.
 *
 * @param host the address to which the server is bound
 * @param names the additional host names that are accepted
 */
record HostPolicy(HostName host, List<HostName> names) {
    private static final String COMMON_DIRECTIVES =
            "object-src 'none'; base-uri 'none'; form-action 'self'; frame-ancestors 'none'";

    /** The content security policy for routes that the application's own server serves. */
    static final String SAME_ORIGIN_POLICY = "default-src 'self'; " + COMMON_DIRECTIVES;

    /**
     * RFC 6454, section 7.1. {@link java.net.URI} finds no host in a name with an underscore, which browsers accept.
     */
    private static final Pattern ORIGIN =
            Pattern.compile("[A-Za-z][A-Za-z0-9+.-]*://([\\w.-]+|\\[[0-9A-Fa-f:.]+])(?::[0-9]+)?");

    private static final Set<HostName> LOOPBACK =
            Set.of(HostName.of("localhost"), HostName.of("127.0.0.1"), HostName.of("::1"));

    /** Creates a policy from the values of {@code muster.web-host} and {@code muster.web-names}. */
    static HostPolicy of(String host, List<String> names) {
        return new HostPolicy(
                HostName.of(host), names.stream().map(HostName::of).toList());
    }

    /** Returns whether a Host header refers to this server. The port is ignored. */
    boolean allowsHost(@Nullable String header) {
        if (header == null) {
            return false;
        }
        HostName name = parseHostHeader(header);
        if (name.equals(host) || names.contains(name)) {
            return true;
        }
        if (host.isWildcard()) {
            // Any literal address is safe, because DNS rebinding needs a name that the attacker controls.
            return name.isIpLiteral() || LOOPBACK.contains(name);
        }
        return host.isLoopback() && LOOPBACK.contains(name);
    }

    /**
     * Returns whether a page from {@code origin} may send a request to {@code hostHeader}. The page must come from the
     * same host, on any port, or from one of {@code names}: a reverse proxy may replace the public name in Host.
     *
     * @param origin the Origin header; a request without one is allowed, because browsers send it where it matters
     * @param names the value of {@code muster.web-names}
     */
    static boolean allowsOrigin(@Nullable String origin, String hostHeader, List<HostName> names) {
        if (origin == null) {
            return true;
        }
        Matcher parts = ORIGIN.matcher(origin);
        if (!parts.matches()) {
            return false;
        }
        HostName originHost = HostName.of(parts.group(1));
        HostName targetHost = parseHostHeader(hostHeader);
        return originHost.equals(targetHost)
                || names.contains(originHost)
                || (originHost.isLoopback() && targetHost.isLoopback());
    }

    /**
     * Returns the content security policy, which allows content only from the same origin, and connections and frames
     * only to nodes on the same host.
     */
    String contentSecurityPolicy() {
        String bound = "http://" + host.toUriHost() + ":*";
        String peers = host.isLoopback() ? "http://127.0.0.1:* http://localhost:* " + bound : bound;
        return "default-src 'self'; connect-src 'self' " + peers + " " + peers.replace("http:", "ws:")
                + "; frame-src 'self' " + peers + "; " + COMMON_DIRECTIVES;
    }

    /** Returns as much of a header as an error message needs. */
    static String quote(String header) {
        return Unicode.abbreviate(header, 300);
    }

    private static HostName parseHostHeader(String hostHeader) {
        int colon = hostHeader.lastIndexOf(':');
        return HostName.of(colon > hostHeader.lastIndexOf(']') ? hostHeader.substring(0, colon) : hostHeader);
    }
}
