package dev.muster.runtime.http;

import java.net.InetAddress;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A request without its body.
 *
 * @param rawPath still percent-encoded, as is {@code rawQuery}, which is empty if there is none
 * @param headers all values of each header, in a map that ignores the case of names
 * @param address the other end of the connection, or null if it is not known
 * @param certificates the verified chain of a TLS client certificate; empty if there is none
 */
public record RequestHead(
        String method,
        String rawPath,
        String rawQuery,
        Map<String, List<String>> headers,
        @Nullable InetAddress address,
        List<X509Certificate> certificates) {
    /** Returns the first value of a header. */
    public Optional<String> header(String name) {
        List<String> values = headers.get(name);
        return values == null ? Optional.empty() : Optional.of(values.get(0));
    }

    /** Omits the query and the headers, because they may contain credentials. */
    @Override
    public String toString() {
        return method + " " + rawPath;
    }
}
