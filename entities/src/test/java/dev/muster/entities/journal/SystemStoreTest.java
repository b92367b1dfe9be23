package dev.muster.entities.journal;

import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.typesafe.config.ConfigFactory;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.testkit.javadsl.TestKit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("real-time")
class SystemStoreTest {
    @Test
    void a_missing_state_plugin_is_reported_only_when_states_are_required() {
        ActorSystem system = ActorSystem.create(
                "plain",
                ConfigFactory.parseString("pekko.actor.provider = local")
                        .withFallback(ConfigFactory.defaultReference()));
        try {
            SystemStore store = SystemStore.of(system);

            assertThatIllegalArgumentException().isThrownBy(store::requireStates);
        } finally {
            TestKit.shutdownActorSystem(system);
        }
    }
}
