package dev.muster.runtime.join;

import dev.muster.runtime.StartFailure;
import dev.muster.runtime.TlsSettings;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;

/**
 * A node's key store and trust store, opened. Each of the other nodes refuses a certificate that is missing or has expired, and cannot tell
 * the node why, so the node looks by itself. Immutable.
 */
public final class TlsStores {
    private final Contents contents;
    private final KeyManagerFactory keys;
    private final TrustManagerFactory authorities;
    /** The node's own certificate first. */
    private final List<X509Certificate> chain;

    /** Both files as they were at one moment. */
    record Contents(StoreFile keys, StoreFile authorities) {
        static Contents of(TlsSettings tls) {
            return new Contents(
                    StoreFile.read("muster.tls.key-store", tls.keyStore()),
                    StoreFile.read("muster.tls.trust-store", tls.trustStore()));
        }
    }

    /**
     * Opens both.
     *
     * @throws StartFailure if one cannot be read, or there is no key
     */
    TlsStores(Contents contents, String password) {
        this.contents = contents;
        KeyStore store = contents.keys().open(password);
        try {
            this.chain = keepNewest(store, keyStore());
            this.keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
            keys.init(store, password.toCharArray());
            this.authorities = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            authorities.init(contents.authorities().open(password));
        } catch (GeneralSecurityException e) {
            throw new StartFailure(
                    "cannot read the private key in the TLS store " + keyStore()
                            + "; it must have the same password as the store, muster.tls.password",
                    e);
        }
    }

    /**
     * Looks whether a node can start with these.
     *
     * @throws StartFailure if a store cannot be read, there is no key, or its certificate is not valid now
     */
    public static void check(TlsSettings tls) {
        new TlsStores(Contents.of(tls), tls.password().get()).requireValid(Instant.now());
    }

    /**
     * The chain of the certificate that lasts longest. Those that it has succeeded are taken out, as Java shows any of them, also an expired
     * one. Keys from other authorities stay: a peer gets the one that it asks for.
     */
    private static List<X509Certificate> keepNewest(KeyStore store, Path path) throws GeneralSecurityException {
        List<Key> found = new ArrayList<>();
        for (String alias : Collections.list(store.aliases())) {
            if (store.entryInstanceOf(alias, KeyStore.PrivateKeyEntry.class)
                    && store.getCertificate(alias) instanceof X509Certificate certificate) {
                found.add(new Key(alias, certificate));
            }
        }
        Key newest = found.stream()
                .max(Comparator.comparing(key -> endOf(key.certificate())))
                .orElseThrow(() -> new StartFailure("the TLS store " + path + " has certificates, but no private key,"
                        + " so that no other node would admit this one; put the node's key into it, or correct"
                        + " muster.tls.key-store"));
        for (Key key : found) {
            if (!key.equals(newest)
                    && key.certificate()
                            .getIssuerX500Principal()
                            .equals(newest.certificate().getIssuerX500Principal())) {
                store.deleteEntry(key.alias());
            }
        }
        return Arrays.stream(store.getCertificateChain(newest.alias()))
                .map(X509Certificate.class::cast)
                .toList();
    }

    private record Key(String alias, X509Certificate certificate) {}

    /**
     * Looks at the times in the node's certificate.
     *
     * @throws StartFailure if it is not valid at {@code now}
     */
    void requireValid(Instant now) {
        Instant end = endOf(certificate());
        if (now.isAfter(end)) {
            throw new StartFailure("the certificate in the TLS store " + keyStore() + " expired at " + end
                    + ", so that no other node would admit this one; put a new one into it");
        }
        Instant begin = certificate().getNotBefore().toInstant();
        if (now.isBefore(begin)) {
            throw new StartFailure("the certificate in the TLS store " + keyStore() + " is valid only from " + begin
                    + " on, and it is " + now + " here; correct the clock, or put another one into it");
        }
    }

    /** Why a node with these stores and one with {@code other} could not connect; empty if they could. */
    Optional<String> misfit(TlsStores other) {
        try {
            TrialHandshake.between(this, other);
            return Optional.empty();
        } catch (SSLException | GeneralSecurityException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }

    /** When the others begin to refuse the node: the first end in its chain. Java does not look at the end of a root. */
    Instant expiry() {
        return chain.stream()
                .skip(1)
                .filter(link -> !link.getSubjectX500Principal().equals(link.getIssuerX500Principal()))
                .map(TlsStores::endOf)
                .reduce(endOf(certificate()), (one, other) -> one.isBefore(other) ? one : other);
    }

    X509Certificate certificate() {
        return chain.get(0);
    }

    Contents contents() {
        return contents;
    }

    Path keyStore() {
        return contents.keys().path();
    }

    KeyManager[] keyManagers() {
        return keys.getKeyManagers();
    }

    TrustManager[] trustManagers() {
        return authorities.getTrustManagers();
    }

    private static Instant endOf(X509Certificate certificate) {
        return certificate.getNotAfter().toInstant();
    }
}
