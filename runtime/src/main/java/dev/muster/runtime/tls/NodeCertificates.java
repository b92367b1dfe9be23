package dev.muster.runtime.tls;

import dev.muster.membership.threads.PerSystemExtensionId;
import dev.muster.runtime.TlsSettings;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.Extension;
import org.jspecify.annotations.Nullable;

/**
 * The Pekko extension that holds a node's current TLS certificates, and reloads them when their files change. Thread
 * safe.
 */
public final class NodeCertificates implements Extension {
    private static final PerSystemExtensionId<NodeCertificates> ID = new PerSystemExtensionId<>(NodeCertificates::new);

    private final ActorSystem system;
    private volatile @Nullable CertificateReloader reloader;

    private NodeCertificates(ActorSystem system) {
        this.system = system;
    }

    public static NodeCertificates of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    /** Returns when the certificate in use expires, after which other nodes reject it; empty if TLS is off. */
    public Optional<Instant> expiry() {
        return Optional.ofNullable(reloader).map(active -> active.stores().expiry());
    }

    /** Starts polling the files, and returns a supplier of the stores that are currently in use. */
    Supplier<TlsStores> startReloading(TlsSettings tls) {
        CertificateReloader started = new CertificateReloader(TlsFiles.of(tls));
        reloader = started;
        started.startPolling(system);
        return started::stores;
    }
}
