package dev.muster.persistence;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.time.Duration;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.testkit.javadsl.TestKit;

/** Starts actor systems with the configuration that all plugin contract tests need. */
public final class PluginFixture {
    private static final Config SERIALIZATION = ConfigFactory.parseString("""
            pekko.actor.serializers.probe = "%s"
            pekko.actor.serialization-bindings { "%s" = probe }
            pekko.actor.serializers.envelope = "%s"
            pekko.actor.serialization-bindings { "%s" = envelope }
            pekko.persistence.publish-plugin-commands = on
            pekko.loggers = ["org.apache.pekko.event.Logging$DefaultLogger"]
            pekko.loglevel = OFF
            pekko.stdout-loglevel = OFF
            pekko.log-dead-letters = off
            pekko.test.single-expect-default = 1m
            """.formatted(
                    ProbePayloadSerializer.class.getName(),
                    ProbePayload.class.getName(),
                    EnvelopeStubSerializer.class.getName(),
                    EnvelopeStubSerializer.Entry.class.getName()));

    private PluginFixture() {}

    public static ActorSystem start(Config plugins) {
        return ActorSystem.create("muster", plugins.withFallback(SERIALIZATION).withFallback(ConfigFactory.load()));
    }

    /** Accepts null, because JUnit also runs the cleanup of a test that was skipped for lack of a server. */
    public static void stop(ActorSystem system) {
        if (system == null) {
            return;
        }
        TestKit.shutdownActorSystem(
                system,
                scala.concurrent.duration.Duration.fromNanos(
                        Duration.ofMinutes(2).toNanos()),
                true);
    }
}
