package dev.muster.runtime.web;

import dev.muster.membership.address.HostName;
import java.net.URI;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Which names this server answers to. A page of a foreign site may make a browser send requests to a loopback port (DNS
 * rebinding); its requests carry the foreign name in Host or Origin, and are refused.
 *
 * @param host the address the server is bound to
 * @param names what else it answers to
 */
record HostPolicy(HostName host, List<HostName> names) {
    private static final String NOTHING_ELSE =
            "object-src 'none'; base-uri 'none'; form-action 'self'; frame-ancestors 'none'";

    /** The content security policy of pages that another server serves. */
    static final String SAME_ORIGIN = "default-src 'self'; " + NOTHING_ELSE;

    private static final Set<HostName> LOOPBACK =
            Set.of(HostName.of("localhost"), HostName.of("127.0.0.1"), HostName.of("::1"));

    /** The policy of a server that is bound to the address {@code host}; all are written as in a setting. */
    static HostPolicy of(String host, List<String> names) {
        return new HostPolicy(
                HostName.of(host), names.stream().map(HostName::of).toList());
    }

    /** Whether a Host header names this server, by any port. */
    boolean allowsHost(@Nullable String header) {
        if (header == null) {
            return false;
        }
        HostName name = nameIn(header);
        if (name.equals(host) || names.contains(name)) {
            return true;
        }
        if (host.isWildcard()) {
            // Rebinding needs a name that the foreign site controls, and an address is none.
            return name.isLiteral() || LOOPBACK.contains(name);
        }
        return host.isLoopback() && LOOPBACK.contains(name);
    }

    /**
     * Whether a page may send requests that it addresses to {@code hostHeader}: only one that comes from the same host, by whatever port.
     *
     * @param origin where the page is from; none is fine, as browsers say it where it matters
     */
    static boolean allowsOrigin(@Nullable String origin, String hostHeader) {
        if (origin == null) {
            return true;
        }
        try {
            String written = URI.create(origin).getHost();
            if (written == null) {
                return false;
            }
            HostName from = HostName.of(written);
            HostName to = nameIn(hostHeader);
            return from.equals(to) || (from.isLoopback() && to.isLoopback());
        } catch (IllegalArgumentException e) {
            return false;
        }
    }

    /** The content security policy: nothing from elsewhere, and connections and frames only to nodes on the same host. */
    String contentSecurityPolicy() {
        String bound = "http://" + host.inUri() + ":*";
        String peers = host.isLoopback() ? "http://127.0.0.1:* http://localhost:* " + bound : bound;
        return "default-src 'self'; connect-src 'self' " + peers + "; frame-src 'self' " + peers + "; " + NOTHING_ELSE;
    }

    private static HostName nameIn(String hostHeader) {
        int colon = hostHeader.lastIndexOf(':');
        return HostName.of(colon > hostHeader.lastIndexOf(']') ? hostHeader.substring(0, colon) : hostHeader);
    }
}
