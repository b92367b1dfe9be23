package dev.muster.runtime.tls;

import dev.muster.runtime.TlsSettings;
import java.nio.file.Path;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The locations of a key, its certificates and the trusted authorities.
 *
 * @param certificate null if the key store has the certificates
 * @param trustStore null for an HTTP server that does not ask for client certificates
 */
record TlsFiles(
        TlsRole role,
        Path keyStore,
        @Nullable Path certificate,
        @Nullable Path trustStore,
        Supplier<String> password) {
    static TlsFiles of(TlsSettings tls) {
        return new TlsFiles(TlsRole.NODE, tls.keyStore(), tls.certificate(), tls.trustStore(), tls.password());
    }
}
