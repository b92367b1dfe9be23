package dev.muster.runtime.join;

import dev.muster.runtime.TlsSettings;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.apache.pekko.dispatch.Dispatchers;
import org.jspecify.annotations.Nullable;

/** The certificates with which one actor system makes its connections; they follow their files as long as it runs. Thread safe. */
public final class NodeCertificates implements Extension {
    private static final Id ID = new Id();
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

    private final ActorSystem system;
    private volatile @Nullable CertificateReloader reloader;

    private NodeCertificates(ActorSystem system) {
        this.system = system;
    }

    /** Those of an actor system, classic or typed. */
    public static NodeCertificates of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    /** From when on the others refuse the certificate that is in use; empty without TLS. */
    public Optional<Instant> expiry() {
        return Optional.ofNullable(reloader).map(active -> active.stores().expiry());
    }

    /** Begins to follow the files, and gives the stores that are in use at each moment. */
    Supplier<TlsStores> startReloading(TlsSettings tls) {
        CertificateReloader started = new CertificateReloader(tls);
        reloader = started;
        started.poll(Instant.now());
        system.scheduler()
                .scheduleWithFixedDelay(
                        POLL_INTERVAL,
                        POLL_INTERVAL,
                        () -> started.poll(Instant.now()),
                        system.dispatchers().lookup(Dispatchers.DefaultBlockingDispatcherId()));
        return started::stores;
    }

    private static final class Id extends AbstractExtensionId<NodeCertificates> {
        @Override
        public NodeCertificates createExtension(ExtendedActorSystem system) {
            return new NodeCertificates(system);
        }
    }
}
