package dev.muster.persistence.sqlite;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import dev.muster.persistence.Ledger;
import dev.muster.persistence.sqlite.SqliteSettings.Synchronous;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.pekko.actor.AbstractActor;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Props;
import org.apache.pekko.persistence.state.DurableStateStoreRegistry;
import org.apache.pekko.persistence.state.javadsl.DurableStateUpdateStore;
import org.apache.pekko.persistence.state.javadsl.GetObjectResult;
import org.apache.pekko.testkit.javadsl.TestKit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@Tag("real-time")
@Tag("extended")
class SqliteCrashTest {
    private static final int ACKNOWLEDGED = 500;

    @TempDir
    Path folder;

    @ParameterizedTest
    @Tag("slow")
    @EnumSource
    @Timeout(120)
    void no_acknowledged_event_is_lost_when_the_process_is_killed(Synchronous synchronous)
            throws IOException, InterruptedException {
        Path file = folder.resolve("journal.db");
        Process writing = fork(file, "events", synchronous);
        int acknowledged = killAfterAcknowledgements(writing);

        ActorSystem system = start(file);
        TestKit probe = new TestKit(system);
        system.actorOf(Ledger.props("a", probe.getRef()));
        List<String> entries = probe.expectMsgClass(Duration.ofMinutes(2), Ledger.Recovered.class)
                .entries();
        TestKit.shutdownActorSystem(system);

        assertThat(acknowledged).isGreaterThanOrEqualTo(ACKNOWLEDGED);
        assertThat(entries).hasSizeGreaterThanOrEqualTo(acknowledged);
        assertThat(entries)
                .isEqualTo(IntStream.rangeClosed(1, entries.size())
                        .mapToObj(Integer::toString)
                        .toList());
    }

    @Test
    @Timeout(120)
    void no_acknowledged_state_is_lost_when_the_process_is_killed() throws IOException, InterruptedException {
        Path file = folder.resolve("journal.db");
        int acknowledged = killAfterAcknowledgements(fork(file, "states", Synchronous.NORMAL));

        ActorSystem system = start(file);
        GetObjectResult<Object> last =
                statesOf(system).getObject("a").toCompletableFuture().join();
        TestKit.shutdownActorSystem(system);

        assertThat(acknowledged).isGreaterThanOrEqualTo(ACKNOWLEDGED);
        assertThat(last.revision()).isBetween((long) acknowledged, acknowledged + 1L);
        assertThat(last.value()).contains(Long.toString(last.revision()));
    }

    /**
     * The entry point of the process that gets killed. It stores consecutive numbers and prints each one that is
     * acknowledged.
     */
    public static void main(String[] arguments) {
        ActorSystem system = start(Path.of(arguments[0]));
        if (arguments[1].equals("events")) {
            system.actorOf(Props.create(Counting.class, Counting::new));
            return;
        }
        DurableStateUpdateStore<Object> states = statesOf(system);
        states.getObject("a").toCompletableFuture().join();
        for (long revision = 1; true; revision++) {
            states.upsertObject("a", revision, Long.toString(revision), "")
                    .toCompletableFuture()
                    .join();
            System.out.println(revision);
        }
    }

    @SuppressWarnings("unchecked") // A class literal cannot carry the store's type argument.
    private static DurableStateUpdateStore<Object> statesOf(ActorSystem system) {
        return DurableStateStoreRegistry.get(system).getDurableStateStoreFor(DurableStateUpdateStore.class, "");
    }

    private static Process fork(Path file, String what, Synchronous synchronous) throws IOException {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        return new ProcessBuilder(
                        java,
                        "-XX:TieredStopAtLevel=1",
                        "-XX:+UseSerialGC",
                        "-Dmuster.persistence.sqlite.synchronous=" + synchronous,
                        "-cp",
                        System.getProperty("java.class.path"),
                        SqliteCrashTest.class.getName(),
                        file.toString(),
                        what)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
    }

    /**
     * Kills the process after enough acknowledgments, and returns their count, including those printed before the kill
     * took effect.
     */
    private static int killAfterAcknowledgements(Process writing) throws IOException, InterruptedException {
        int acknowledged = 0;
        try (BufferedReader lines = new BufferedReader(new InputStreamReader(writing.getInputStream(), UTF_8))) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                if (!line.isEmpty() && Character.isDigit(line.charAt(0))) {
                    acknowledged++;
                }
                if (acknowledged == ACKNOWLEDGED) {
                    writing.toHandle().destroyForcibly();
                }
            }
        } finally {
            writing.destroyForcibly();
        }
        writing.waitFor();
        return acknowledged;
    }

    private static ActorSystem start(Path file) {
        return ActorSystem.create("muster", SqliteConfig.on(file).withFallback(ConfigFactory.load()));
    }

    private static final class Counting extends AbstractActor {
        private int last = 1;

        @Override
        public void preStart() {
            ActorRef ledger = getContext().actorOf(Ledger.props("a", self()));
            ledger.tell("1", self());
        }

        @Override
        public Receive createReceive() {
            return receiveBuilder()
                    .match(Ledger.Stored.class, this::countOn)
                    .matchAny(other -> {})
                    .build();
        }

        private void countOn(Ledger.Stored stored) {
            System.out.println(stored.entry());
            last++;
            sender().tell(Integer.toString(last), self());
        }
    }
}
