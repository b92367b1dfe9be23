package dev.muster.runtime.tls;

import com.typesafe.config.Config;
import dev.muster.membership.marker.GuardedBy;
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
 * The TLS configuration of an HTTP port, from the files under {@code muster.api.tls} or {@code muster.web-tls}. They are loaded and
 * reloaded like those of {@link NodeCertificates}. Thread safe.
 */
public final class ServerCertificates {
    private final CertificateReloader reloader;
    private final boolean requiresClientCertificate;

    @GuardedBy("this")
    private TlsStores stores;

    @GuardedBy("this")
    private SSLContext context;

    private ServerCertificates(TlsFiles files, boolean requiresClientCertificate) {
        this.reloader = new CertificateReloader(files);
        this.requiresClientCertificate = requiresClientCertificate;
        this.stores = reloader.stores();
        stores.requireUsable(Instant.now());
        this.context = createContext(stores);
    }

    /** {@linkplain #start Starts} with the settings of the HTTP API. */
    public static @Nullable ServerCertificates startForApi(ActorSystem system) {
        return start(system, TlsRole.API);
    }

    /** {@linkplain #start Starts} with the settings of the web port. */
    public static @Nullable ServerCertificates startForWeb(ActorSystem system) {
        return start(system, TlsRole.WEB);
    }

    /**
     * Loads the files, and reloads them until the actor system terminates.
     *
     * @return null if TLS is not configured
     * @throws StartFailure if the settings are incomplete, or the files cannot be used
     */
    private static @Nullable ServerCertificates start(ActorSystem system, TlsRole role) {
        Config tls = system.settings().config().getConfig(role.prefix());
        Path keyStore = readPath(tls, "key-store");
        if (keyStore == null) {
            if (Stream.of("certificate", "trust-store", "password")
                    .anyMatch(key -> !tls.getString(key).isEmpty())) {
                throw new StartFailure("HTTPS needs the private key in " + role.setting("key-store")
                        + ", which was empty although other settings under " + role.prefix() + " are set");
            }
            return null;
        }
        String password = tls.getString("password");
        TlsFiles files = new TlsFiles(
                role, keyStore, readPath(tls, "certificate"), readPath(tls, "trust-store"), () -> password);
        ServerCertificates certificates = new ServerCertificates(files, !tls.getBoolean("client-certificate-optional"));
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
            throw new StartFailure(
                    "cannot set up TLS from " + stores.fileSnapshot().role().prefix() + ": " + e.getMessage(), e);
        }
    }

    private static @Nullable Path readPath(Config tls, String key) {
        String value = tls.getString(key);
        return value.isEmpty() ? null : Path.of(value);
    }
}
