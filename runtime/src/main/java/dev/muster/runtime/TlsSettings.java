package dev.muster.runtime;

import java.nio.file.Path;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The files for mutual TLS 1.3 between nodes. A node refuses a peer whose certificate does not lead to an authority in
 * the trust store. Host names are not checked, so the trust store should contain only the cluster's own authority.
 *
 * <pre>{@code
 * Path secret = Path.of("/etc/shop/tls");
 * Node.named("shop")
 *         .tls(TlsSettings.pem(secret.resolve("tls.crt"), secret.resolve("tls.key"), secret.resolve("ca.crt")))
 *         .start();
 * }</pre>
 *
 * <p>The format of each file is detected from its content, and a file may have up to 4 MiB. The start fails with {@link
 * StartFailure} unless two nodes with these files could connect to each other. Changed files are reloaded within a few
 * seconds; if they fail the same check, the node logs a warning and keeps the previous ones.
 *
 * @param keyStore the node's private key, as a PEM, PKCS#12 or JKS file; also set by {@code muster.tls.key-store}
 * @param trustStore the trusted authorities, as a PEM, PKCS#12 or JKS file; also set by {@code muster.tls.trust-store}
 * @param password supplies the password of the PKCS#12 or JKS files and of an encrypted PEM key, or an empty string if
 *     none is needed; called only during the start; also set by {@code muster.tls.password}
 * @param certificate a PEM file with the node's certificate and any intermediate authorities, or null if they are in
 *     {@code keyStore}; requires a PEM key; also set by {@code muster.tls.certificate}
 */
public record TlsSettings(
        Path keyStore,
        Path trustStore,
        Supplier<String> password,
        @Nullable Path certificate) {
    /** Creates settings for a key store that contains both the private key and the certificate chain. */
    public TlsSettings(Path keyStore, Path trustStore, Supplier<String> password) {
        this(keyStore, trustStore, password, null);
    }

    /**
     * Returns settings for PEM files with an unencrypted key. For an encrypted key, add {@link #withPassword}.
     *
     * @param certificate the node's certificate and any intermediate authorities, such as {@code tls.crt}
     * @param privateKey an RSA, EC or EdDSA key as PKCS#8, PKCS#1 or SEC1, such as {@code tls.key}; may be the same
     *     file
     * @param authorities one or more trusted authorities, such as {@code ca.crt}
     */
    public static TlsSettings pem(Path certificate, Path privateKey, Path authorities) {
        return new TlsSettings(privateKey, authorities, () -> "", Objects.requireNonNull(certificate, "certificate"));
    }

    /** Returns a copy that takes its password from {@code password}. */
    public TlsSettings withPassword(Supplier<String> password) {
        return new TlsSettings(keyStore, trustStore, password, certificate);
    }
}
