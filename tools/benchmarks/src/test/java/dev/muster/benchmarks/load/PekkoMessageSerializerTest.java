package dev.muster.benchmarks.load;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import java.io.NotSerializableException;
import java.util.List;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

class PekkoMessageSerializerTest {
    private static ActorSystem system;

    @BeforeAll
    static void start() {
        system = ActorSystem.create(
                "letters", ConfigFactory.parseString("pekko.loglevel = OFF").withFallback(ConfigFactory.load()));
    }

    @AfterAll
    static void stop() {
        system.terminate();
    }

    @Test
    void every_message_type_round_trips() throws NotSerializableException {
        PekkoMessageSerializer serializer = new PekkoMessageSerializer((ExtendedActorSystem) system);
        ActorRef<Long> answers = Adapter.toTyped(system.deadLetters());
        List<PekkoMessage> letters = List.of(
                new PekkoMessage.Add(1, -2),
                new PekkoMessage.Note(1, 2, Long.MAX_VALUE),
                new PekkoMessage.Ask(3, 4),
                new PekkoMessage.Locate(),
                new PekkoMessage.Since(),
                new PekkoMessage.Touch(),
                new PekkoMessage.TypedRequest(new PekkoMessage.Ask(5, 6), answers),
                new PekkoMessage.ShardEnvelope("e17", new PekkoMessage.Note(7, 8, 9)));

        for (PekkoMessage pekkoMessage : letters) {
            assertThat(serializer.fromBinary(serializer.toBinary(pekkoMessage), serializer.manifest(pekkoMessage)))
                    .isEqualTo(pekkoMessage);
        }
        assertThat(letters.stream().map(PekkoMessage::getClass)).containsAll(List.of(concrete()));
    }

    @SuppressWarnings("unchecked")
    private static Class<? extends PekkoMessage>[] concrete() {
        return (Class<? extends PekkoMessage>[]) PekkoMessage.class.getPermittedSubclasses();
    }
}
