package dev.muster.runtime.tls;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.runtime.StartFailure;
import dev.muster.runtime.TlsSettings;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.Security;
import java.security.UnrecoverableKeyException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * A node's opened key store and trust store. A peer that rejects a missing or expired certificate cannot report the
 * reason to this node, so this class lets the node validate its own stores. Immutable.
 */
public final class TlsStores {
    private static final Logger LOG = OneLineLogger.of(NodeCertificates.class);

    private final FileSnapshot fileSnapshot;
    private final KeyManagerFactory keys;
    private final TrustManager[] authorities;
    /** The certificate chain, starting with the node's own certificate. */
    private final List<X509Certificate> chain;

    /** A snapshot of all files; a component is null if its path in {@link TlsFiles} is. */
    record FileSnapshot(
            TlsRole role,
            TlsStoreFile keys,
            @Nullable TlsStoreFile authorities,
            @Nullable TlsStoreFile certificate) {
        /**
         * Reads the files twice, so that a symbolic link that is swapped in between cannot pair an old key with a new
         * certificate.
         */
        static FileSnapshot readConsistently(TlsFiles files) {
            FileSnapshot first = readOnce(files);
            return first.equals(readOnce(files)) ? first : readOnce(files);
        }

        private static FileSnapshot readOnce(TlsFiles files) {
            TlsRole role = files.role();
            Path trustStore = files.trustStore();
            Path certificate = files.certificate();
            return new FileSnapshot(
                    role,
                    TlsStoreFile.read(role, "key-store", files.keyStore()),
                    trustStore == null ? null : TlsStoreFile.read(role, "trust-store", trustStore),
                    certificate == null ? null : TlsStoreFile.read(role, "certificate", certificate));
        }
    }

    /**
     * Opens the files.
     *
     * @throws StartFailure if one cannot be read, or there is no key
     */
    TlsStores(FileSnapshot fileSnapshot, String password) {
        this.fileSnapshot = fileSnapshot;
        TlsRole role = fileSnapshot.role();
        TlsStoreFile trusted = fileSnapshot.authorities();
        boolean isPem = fileSnapshot.keys().isPem();
        if (!isPem && fileSnapshot.certificate() != null) {
            throw new StartFailure(role.setting("certificate") + " needs a PEM key, but "
                    + fileSnapshot.keys().path()
                    + " has no PEM block; correct " + role.setting("key-store") + ", or leave "
                    + role.setting("certificate") + " empty for PKCS#12 and JKS");
        }
        try {
            KeyStore store = isPem
                    ? PemStores.buildKeyStore(fileSnapshot.keys(), fileSnapshot.certificate(), password)
                    : fileSnapshot.keys().loadKeyStore(password);
            this.chain = removeSupersededKeys(store, fileSnapshot.keys());
            this.keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
            keys.init(store, (isPem ? PemStores.ENTRY_PASSWORD : password).toCharArray());
            this.authorities = trusted == null ? new TrustManager[0] : loadAuthorities(trusted, password);
        } catch (UnrecoverableKeyException e) {
            requireEllipticCurves();
            throw new StartFailure(
                    "cannot read the private key in the TLS store "
                            + fileSnapshot.keys().path()
                            + "; it must have the same password as the store, " + role.setting("password"),
                    e);
        } catch (GeneralSecurityException e) {
            throw new StartFailure(
                    "cannot use the TLS stores " + fileSnapshot.keys().path()
                            + (trusted == null ? "" : " and " + trusted.path()) + ": " + e.getMessage(),
                    e);
        }
    }

    private static TrustManager[] loadAuthorities(TlsStoreFile file, String password) throws GeneralSecurityException {
        TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        factory.init(file.isPem() ? PemStores.buildTrustStore(file) : file.loadKeyStore(password));
        return factory.getTrustManagers();
    }

    /**
     * Checks that a node can start with these files, and warns if that depends on the trust stores of its peers.
     *
     * @throws StartFailure if a file cannot be read, or other nodes would refuse the certificate
     */
    public static void check(TlsSettings tls) {
        TlsStores stores = new TlsStores(
                FileSnapshot.readConsistently(TlsFiles.of(tls)), tls.password().get());
        if (stores.reliesOnPeerTrust()) {
            stores.requireWithinValidityPeriod(Instant.now());
            LOG.warn(
                    "This node's own trust store does not accept the certificate in [{}]. The node can connect only"
                            + " to nodes that have this certificate in their trust store",
                    stores.certificateFile());
        } else {
            stores.requireUsable(Instant.now());
        }
        CertificateUsage.findMissingPurpose(stores.certificate())
                .ifPresent(problem -> LOG.warn(
                        "The certificate in [{}] works only with nodes that have the certificate itself in their"
                                + " trust store. It {}",
                        stores.certificateFile(),
                        problem));
    }

    /**
     * Returns whether these stores reject their own certificate, but would work in a cluster whose nodes list each
     * other's self-signed certificates. OpenSSL marks those as CAs by default, and keytool does not.
     */
    boolean reliesOnPeerTrust() {
        boolean listsCertificates =
                certificate().getSubjectX500Principal().equals(certificate().getIssuerX500Principal())
                        && trustedCertificates()
                                .anyMatch(trusted -> trusted.getBasicConstraints() < 0
                                        || certificate().getBasicConstraints() >= 0);
        return fileSnapshot.role() == TlsRole.NODE
                && listsCertificates
                && findHandshakeFailure(this).isPresent()
                && TrialHandshake.succeedsIfTrusted(this);
    }

    private Stream<X509Certificate> trustedCertificates() {
        return Arrays.stream(authorities)
                .flatMap(manager -> manager instanceof X509TrustManager x509
                        ? Arrays.stream(x509.getAcceptedIssuers())
                        : Stream.empty());
    }

    /**
     * Returns the chain of the certificate that expires last, and removes the older keys of the same issuer from the
     * store, because Java might present any of them, even an expired one. Keys from other issuers are kept, since a
     * peer selects among them by authority.
     */
    private static List<X509Certificate> removeSupersededKeys(KeyStore store, TlsStoreFile file)
            throws GeneralSecurityException {
        List<KeyEntry> found = new ArrayList<>();
        for (String alias : Collections.list(store.aliases())) {
            if (store.entryInstanceOf(alias, KeyStore.PrivateKeyEntry.class)
                    && store.getCertificate(alias) instanceof X509Certificate certificate) {
                found.add(new KeyEntry(alias, certificate));
            }
        }
        KeyEntry newest = found.stream()
                .max(Comparator.comparing(keyEntry -> notAfter(keyEntry.certificate())))
                .orElseThrow(() -> new StartFailure("the TLS store " + file.path()
                        + " has certificates, but no private key, so "
                        + file.role().peers() + " would reject this node; add "
                        + "the node's key to it, or correct " + file.setting()));
        for (KeyEntry keyEntry : found) {
            if (!keyEntry.equals(newest)
                    && keyEntry.certificate()
                            .getIssuerX500Principal()
                            .equals(newest.certificate().getIssuerX500Principal())) {
                store.deleteEntry(keyEntry.alias());
            }
        }
        return Arrays.stream(store.getCertificateChain(newest.alias()))
                .map(X509Certificate.class::cast)
                .toList();
    }

    private record KeyEntry(String alias, X509Certificate certificate) {}

    /**
     * Checks that two nodes with these files could connect to each other. Of an HTTP server's certificate, it checks
     * only the validity period, because the authorities that its clients trust are not known.
     *
     * @throws StartFailure if they could not
     */
    void requireUsable(Instant now) {
        requireWithinValidityPeriod(now);
        if (fileSnapshot.role() != TlsRole.NODE) {
            return;
        }
        findHandshakeFailure(this).ifPresent(reason -> {
            requireEllipticCurves();
            throw rejectionFailure(
                    CertificateUsage.findUsageProblem(certificate())
                            .map(problem -> ": the certificate in " + certificateFile() + " " + problem)
                            .orElse(
                                    " (" + reason + "); its authority must be in the trust store, and "
                                            + certificateFile()
                                            + " must have the key's certificate and every intermediate authority, none of them expired"));
        });
    }

    /**
     * Call this before blaming the files for a failure. A runtime that jlink has built may lack elliptic curves, which
     * the handshake uses with RSA keys too.
     */
    private static void requireEllipticCurves() {
        if (Security.getProviders("KeyFactory.EC") == null) {
            throw new StartFailure("cannot use TLS, because this Java runtime has no elliptic curves; before JDK 22,"
                    + " add the module jdk.crypto.ec to it");
        }
    }

    private StartFailure rejectionFailure(String explanation) {
        return new StartFailure("a node with the trust store "
                + Objects.requireNonNull(fileSnapshot.authorities()).path() + " would refuse the key in "
                + fileSnapshot.keys().path() + explanation);
    }

    void requireWithinValidityPeriod(Instant now) {
        Instant notAfter = notAfter(certificate());
        if (now.isAfter(notAfter)) {
            throw new StartFailure("the certificate in the TLS store " + certificateFile() + " expired at " + notAfter
                    + ", so " + fileSnapshot.role().peers() + " would reject this node; replace it");
        }
        Instant notBefore = certificate().getNotBefore().toInstant();
        if (now.isBefore(notBefore)) {
            throw new StartFailure("the certificate in the TLS store " + certificateFile() + " is not valid until "
                    + notBefore + ", and the time on this machine is " + now
                    + "; correct the clock, or replace the certificate");
        }
    }

    /** Returns why a node with these stores could not connect to a node with {@code other}, or empty if it could. */
    Optional<String> findHandshakeFailure(TlsStores other) {
        try {
            TrialHandshake.run(this, other);
            return Optional.empty();
        } catch (SSLException | GeneralSecurityException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }

    /**
     * Returns the earliest expiry in the certificate chain, which is when peers begin to reject this node. A root
     * certificate is excluded, because Java does not check its expiry.
     */
    Instant expiry() {
        return chain.stream()
                .skip(1)
                .filter(certificate ->
                        !certificate.getSubjectX500Principal().equals(certificate.getIssuerX500Principal()))
                .map(TlsStores::notAfter)
                .reduce(notAfter(certificate()), (first, second) -> first.isBefore(second) ? first : second);
    }

    X509Certificate certificate() {
        return chain.get(0);
    }

    FileSnapshot fileSnapshot() {
        return fileSnapshot;
    }

    Path certificateFile() {
        return Objects.requireNonNullElse(fileSnapshot.certificate(), fileSnapshot.keys())
                .path();
    }

    boolean hasTrustStore() {
        return fileSnapshot.authorities() != null;
    }

    KeyManager[] keyManagers() {
        return keys.getKeyManagers();
    }

    TrustManager[] trustManagers() {
        return authorities.clone();
    }

    private static Instant notAfter(X509Certificate certificate) {
        return certificate.getNotAfter().toInstant();
    }
}
