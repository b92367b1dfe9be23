package dev.muster.runtime.api;

import dev.muster.membership.marker.Internal;
import dev.muster.sharding.RequestContext;
import java.net.InetAddress;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The sender of a request to the HTTP API, as the hooks of {@link Api} see it. Immutable. */
public final class Caller {
    private final @Nullable InetAddress address;
    private final Map<String, List<String>> headers;
    private final List<X509Certificate> certificates;
    private final @Nullable String principal;
    private final RequestContext context;

    private Caller(
            @Nullable InetAddress address,
            Map<String, List<String>> headers,
            List<X509Certificate> certificates,
            @Nullable String principal,
            RequestContext context) {
        this.address = address;
        this.headers = headers;
        this.certificates = certificates;
        this.principal = principal;
        this.context = context;
    }

    /**
     * Creates a caller without certificates or a principal, for a server adapter or a test.
     *
     * @param address the other end of the connection, or null if it is not known
     * @param headers all values of each request header, by its name in any case
     */
    public static Caller of(@Nullable InetAddress address, Map<String, List<String>> headers) {
        Map<String, List<String>> copy = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        headers.forEach((name, values) -> copy.merge(
                name,
                List.copyOf(values),
                (first, second) ->
                        Stream.concat(first.stream(), second.stream()).toList()));
        return new Caller(address, copy, List.of(), null, RequestContext.empty());
    }

    /** Returns a copy with the certificate chain that the server has verified. */
    @Internal
    public Caller withCertificates(List<X509Certificate> chain) {
        return new Caller(address, headers, List.copyOf(chain), principal, context);
    }

    /** Returns a copy with the name of the authenticated user. */
    @Internal
    public Caller withPrincipal(String name) {
        return new Caller(address, headers, certificates, Objects.requireNonNull(name, "name"), context);
    }

    /** Returns a copy whose requests carry a context, which the server has derived from the authenticated user. */
    public Caller withContext(RequestContext newContext) {
        return new Caller(address, headers, certificates, principal, Objects.requireNonNull(newContext, "context"));
    }

    /**
     * Returns the context from {@link Api#requestContext}, or else the one that the application's own server has set.
     * No header contributes to it by itself.
     */
    public RequestContext context() {
        return context;
    }

    /** Returns the other end of the connection, which is the proxy if there is one; empty if it is not known. */
    public Optional<InetAddress> address() {
        return Optional.ofNullable(address);
    }

    /** Returns the first value of a request header, or an empty value if it is absent. */
    public Optional<String> header(String name) {
        return headers(name).stream().findFirst();
    }

    /** Returns all values of a request header. */
    public List<String> headers(String name) {
        return headers.getOrDefault(name, List.of());
    }

    /**
     * Returns the verified chain of a TLS client certificate, starting with the caller's own; empty if there is none.
     */
    public List<X509Certificate> certificates() {
        return certificates;
    }

    /**
     * Returns the name from {@link Api#authenticate}, or else the user that the application's own server has
     * authenticated.
     */
    public Optional<String> principal() {
        return Optional.ofNullable(principal);
    }

    /** Omits the headers, because they may contain credentials. */
    @Override
    public String toString() {
        return "Caller[address=" + address + ", principal=" + principal + "]";
    }
}
