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
public final class OwnCertificates implements Extension {
    private static final Id ID = new Id();
    private static final Duration BETWEEN_LOOKS = Duration.ofSeconds(1);

    private final ActorSystem system;
    private volatile @Nullable Renewal renewal;

    private OwnCertificates(ActorSystem system) {
        this.system = system;
    }

    /** Those of an actor system, classic or typed. */
    public static OwnCertificates of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    /** From when on the others refuse the certificate that is in use; empty without TLS. */
    public Optional<Instant> expiry() {
        return Optional.ofNullable(renewal).map(present -> present.stores().expiry());
    }

    /** Begins to follow the files, and gives the stores that are in use at each moment. */
    Supplier<TlsStores> follow(TlsSettings tls) {
        Renewal started = new Renewal(tls);
        renewal = started;
        started.look(Instant.now());
        system.scheduler()
                .scheduleWithFixedDelay(
                        BETWEEN_LOOKS,
                        BETWEEN_LOOKS,
                        () -> started.look(Instant.now()),
                        system.dispatchers().lookup(Dispatchers.DefaultBlockingDispatcherId()));
        return started::stores;
    }

    private static final class Id extends AbstractExtensionId<OwnCertificates> {
        @Override
        public OwnCertificates createExtension(ExtendedActorSystem system) {
            return new OwnCertificates(system);
        }
    }
}
