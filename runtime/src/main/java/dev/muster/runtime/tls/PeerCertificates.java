package dev.muster.runtime.tls;

import com.typesafe.config.Config;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.marker.GuardedBy;
import dev.muster.runtime.TlsSettings;
import java.net.Socket;
import java.nio.file.Path;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertificateException;
import java.security.cert.PKIXReason;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Arrays;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSession;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.remote.artery.tcp.ConfigSSLEngineProvider;
import org.apache.pekko.remote.artery.tcp.SSLEngineProvider;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import scala.Option;

/**
 * The TLS engine provider for Pekko remoting. It creates each connection with the most recently loaded key and trust
 * stores, and logs why a peer's certificate is rejected, on both the client and the server side. Without that log, the
 * peer would see only a generic TLS alert, and the accepting node would log nothing.
 */
public final class PeerCertificates implements SSLEngineProvider {
    private static final Logger LOG = OneLineLogger.of(PeerCertificates.class);
    /** Peers reconnect repeatedly, so each distinct reason is logged only once, up to this many. */
    private static final int MAX_LOGGED_REASONS = 100;

    private final Set<String> loggedReasons = ConcurrentHashMap.newKeySet();
    private final ActorSystem system;
    private final Supplier<TlsStores> currentStores;

    @GuardedBy("this")
    private EngineProvider provider;

    /** Called by Pekko through reflection. */
    public PeerCertificates(ActorSystem system) {
        Config files = system.settings().config().getConfig("pekko.remote.artery.ssl.config-ssl-engine");
        String certificate = system.settings().config().getString("muster.tls.certificate");
        this.system = system;
        this.currentStores = NodeCertificates.of(system)
                .startReloading(new TlsSettings(
                        Path.of(files.getString("key-store")),
                        Path.of(files.getString("trust-store")),
                        () -> files.getString("key-store-password"),
                        certificate.isEmpty() ? null : Path.of(certificate)));
        this.provider = new EngineProvider(system, currentStores.get());
    }

    @Override
    public SSLEngine createServerSSLEngine(String host, int port) {
        return currentProvider().createServerSSLEngine(host, port);
    }

    @Override
    public SSLEngine createClientSSLEngine(String host, int port) {
        return currentProvider().createClientSSLEngine(host, port);
    }

    @Override
    public Option<Throwable> verifyClientSession(String host, SSLSession session) {
        return currentProvider().verifyClientSession(host, session);
    }

    @Override
    public Option<Throwable> verifyServerSession(String host, SSLSession session) {
        return currentProvider().verifyServerSession(host, session);
    }

    private synchronized EngineProvider currentProvider() {
        TlsStores stores = currentStores.get();
        if (!stores.equals(provider.stores)) {
            provider = new EngineProvider(system, stores);
            loggedReasons.clear();
        }
        return provider;
    }

    /**
     * Each version of the stores gets its own SSL context, so that a session that the previous stores accepted cannot
     * be resumed.
     */
    private final class EngineProvider extends ConfigSSLEngineProvider {
        private final TlsStores stores;

        EngineProvider(ActorSystem system, TlsStores stores) {
            super(system);
            this.stores = stores;
        }

        @Override
        public KeyManager[] keyManagers() {
            return stores.keyManagers();
        }

        @Override
        public TrustManager[] trustManagers() {
            return Arrays.stream(stores.trustManagers())
                    .map(manager -> manager instanceof X509ExtendedTrustManager delegate
                            ? new LoggingTrustManager(delegate)
                            : manager)
                    .toArray(TrustManager[]::new);
        }
    }

    private void logRejection(X509Certificate[] chain, @Nullable String host, CertificateException rejection) {
        String message = describeRejection(chain[0], host, Instant.now(), rejection);
        if (loggedReasons.size() < MAX_LOGGED_REASONS && loggedReasons.add(message)) {
            LOG.warn("{}", message);
        }
    }

    /**
     * Returns a log message that explains why a peer's certificate was rejected, with the remedy.
     *
     * @param host the peer's address; null for an incoming connection
     */
    public static String describeRejection(
            X509Certificate certificate, @Nullable String host, Instant now, CertificateException rejection) {
        String prefix = "Rejected " + (host == null ? "an incoming connection" : "the node at " + host)
                + ": its certificate [" + certificate.getSubjectX500Principal() + "], serial number "
                + certificate.getSerialNumber().toString(16) + ", ";
        Instant notAfter = certificate.getNotAfter().toInstant();
        Instant notBefore = certificate.getNotBefore().toInstant();
        if (now.isAfter(notAfter)) {
            return prefix + "expired at " + notAfter + "; give that node a new one";
        }
        if (now.isBefore(notBefore)) {
            return prefix + "is not valid until " + notBefore + "; compare the clocks of both machines";
        }
        Optional<String> usage = CertificateUsage.findUsageProblem(certificate);
        if (usage.isPresent()) {
            return prefix + usage.get() + " (" + rejection.getMessage() + ")";
        }
        if (rejection.getCause() instanceof CertPathValidatorException invalid
                && invalid.getReason() != PKIXReason.NO_TRUST_ANCHOR) {
            return prefix + "has a chain that is not valid (" + rejection.getMessage() + "); give that node a new one";
        }
        return prefix + "is not signed by an authority in this node's trust store, or that authority has expired ("
                + rejection.getMessage() + ")";
    }

    /** Delegates every check to another trust manager, and logs the rejections. */
    private final class LoggingTrustManager extends X509ExtendedTrustManager {
        private final X509ExtendedTrustManager delegate;

        LoggingTrustManager(X509ExtendedTrustManager delegate) {
            this.delegate = delegate;
        }

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine)
                throws CertificateException {
            try {
                delegate.checkClientTrusted(chain, type, engine);
            } catch (CertificateException rejection) {
                logRejection(chain, null, rejection);
                throw rejection;
            }
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine)
                throws CertificateException {
            try {
                delegate.checkServerTrusted(chain, type, engine);
            } catch (CertificateException rejection) {
                logRejection(chain, engine.getPeerHost() + ":" + engine.getPeerPort(), rejection);
                throw rejection;
            }
        }

        // Artery uses only the {@link SSLEngine} overloads, so this method and the following ones need no logging.

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket)
                throws CertificateException {
            delegate.checkClientTrusted(chain, type, socket);
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket)
                throws CertificateException {
            delegate.checkServerTrusted(chain, type, socket);
        }

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
            delegate.checkClientTrusted(chain, type);
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
            delegate.checkServerTrusted(chain, type);
        }

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return delegate.getAcceptedIssuers();
        }
    }
}
