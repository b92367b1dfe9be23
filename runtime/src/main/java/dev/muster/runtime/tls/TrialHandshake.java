package dev.muster.runtime.tls;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;

/**
 * Performs a mutual TLS handshake in memory. It detects every problem that a real peer would, such as an unknown
 * authority, a key that does not match its certificate, or a certificate that is valid only for servers.
 */
final class TrialHandshake {
    /** Each side writes and reads at most one record per round, and a handshake has about ten records. */
    private static final int MAX_ROUNDS = 100;

    private static final int BUFFER_BYTES = 256 << 10;

    private TrialHandshake() {}

    /** Returns normally if each side accepts the other's certificate, and throws otherwise. */
    static void run(TlsStores clientStores, TlsStores serverStores) throws SSLException, GeneralSecurityException {
        run(
                createEngine(clientStores, clientStores.trustManagers()),
                createEngine(serverStores, serverStores.trustManagers()));
    }

    /** Returns whether a peer whose trust store contains the certificate itself would accept it. */
    static boolean succeedsIfTrusted(TlsStores stores) {
        try {
            KeyStore trusted = KeyStore.getInstance(KeyStore.getDefaultType());
            trusted.load(null, null);
            trusted.setCertificateEntry("peer", stores.certificate());
            TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            trust.init(trusted);
            run(createEngine(stores, trust.getTrustManagers()), createEngine(stores, trust.getTrustManagers()));
            return true;
        } catch (IOException | GeneralSecurityException rejected) {
            return false;
        }
    }

    private static void run(SSLEngine client, SSLEngine server) throws SSLException {
        client.setUseClientMode(true);
        server.setUseClientMode(false);
        server.setNeedClientAuth(true);
        client.beginHandshake();
        server.beginHandshake();
        ByteBuffer toServer = ByteBuffer.allocate(BUFFER_BYTES);
        ByteBuffer toClient = ByteBuffer.allocate(BUFFER_BYTES);
        for (int round = 0; round < MAX_ROUNDS; round++) {
            advance(client, toClient, toServer);
            advance(server, toServer, toClient);
            if (isDone(client) && isDone(server)) {
                return;
            }
        }
        throw new SSLException("the handshake did not complete");
    }

    private static SSLEngine createEngine(TlsStores stores, TrustManager[] trust) throws GeneralSecurityException {
        SSLContext context = SSLContext.getInstance("TLSv1.3");
        context.init(stores.keyManagers(), trust, null);
        SSLEngine engine = context.createSSLEngine();
        engine.setEnabledProtocols(new String[] {"TLSv1.3"});
        return engine;
    }

    private static void advance(SSLEngine engine, ByteBuffer in, ByteBuffer out) throws SSLException {
        engine.wrap(ByteBuffer.allocate(0), out);
        engine.unwrap(in.flip(), ByteBuffer.allocate(engine.getSession().getApplicationBufferSize()));
        in.compact();
        for (Runnable task = engine.getDelegatedTask(); task != null; task = engine.getDelegatedTask()) {
            task.run();
        }
    }

    private static boolean isDone(SSLEngine engine) {
        return engine.getHandshakeStatus() == HandshakeStatus.NOT_HANDSHAKING;
    }
}
