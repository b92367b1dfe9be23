package dev.muster.runtime.join;

import com.typesafe.config.Config;
import dev.muster.runtime.StartFailure;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Instant;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import org.apache.pekko.actor.ActorSystem;
import org.jspecify.annotations.Nullable;

/**
 * The TLS configuration of the HTTP API's server, from the files under {@code muster.api.tls}. They are loaded and
 * reloaded like those of {@link NodeCertificates}. Thread safe.
 */
public final class ApiCertificates {
    private final CertificateReloader reloader;
    private final boolean requiresClientCertificate;

    private TlsStores stores;
    private SSLContext context;

    private ApiCertificates(TlsFiles files, boolean requiresClientCertificate) {
        this.reloader = new CertificateReloader(files);
        this.requiresClientCertificate = requiresClientCertificate;
        this.stores = reloader.stores();
        stores.requireUsable(Instant.now());
        this.context = createContext(stores);
    }

    /**
     * Loads the files, and reloads them until the actor system terminates.
     *
     * @return null if TLS is not configured
     * @throws StartFailure if the settings are incomplete, or the files cannot be used
     */
    public static @Nullable ApiCertificates start(ActorSystem system) {
        Config tls = system.settings().config().getConfig("muster.api.tls");
        Path keyStore = readPath(tls, "key-store");
        if (keyStore == null) {
            if (Stream.of("certificate", "trust-store", "password")
                    .anyMatch(key -> !tls.getString(key).isEmpty())) {
                throw new StartFailure("TLS for the HTTP API needs the private key in muster.api.tls.key-store,"
                        + " which was empty although other settings under muster.api.tls are set");
            }
            return null;
        }
        String password = tls.getString("password");
        TlsFiles files = new TlsFiles(
                TlsRole.API, keyStore, readPath(tls, "certificate"), readPath(tls, "trust-store"), () -> password);
        ApiCertificates certificates = new ApiCertificates(files, !tls.getBoolean("client-certificate-optional"));
        certificates.reloader.startPolling(system);
        return certificates;
    }

    /** Returns the engine for a new connection, with the current files. */
    public synchronized SSLEngine createEngine() {
        TlsStores current = reloader.stores();
        if (current != stores) {
            // A new context also discards the sessions, which a client that is no longer trusted could resume.
            context = createContext(current);
            stores = current;
        }
        SSLEngine engine = context.createSSLEngine();
        engine.setUseClientMode(false);
        engine.setEnabledProtocols(new String[] {"TLSv1.3", "TLSv1.2"});
        if (stores.hasTrustStore() && requiresClientCertificate) {
            engine.setNeedClientAuth(true);
        } else if (stores.hasTrustStore()) {
            engine.setWantClientAuth(true);
        }
        return engine;
    }

    private static SSLContext createContext(TlsStores stores) {
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(stores.keyManagers(), stores.trustManagers(), null);
            return context;
        } catch (GeneralSecurityException e) {
            throw new StartFailure("cannot set up TLS for the HTTP API: " + e.getMessage(), e);
        }
    }

    private static @Nullable Path readPath(Config tls, String key) {
        String value = tls.getString(key);
        return value.isEmpty() ? null : Path.of(value);
    }
}
