package dev.muster.sharding.core.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.membership.store.RejectedWriteException;
import java.util.ArrayList;
import java.util.List;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.dispatch.Futures;
import org.apache.pekko.persistence.AtomicWrite;
import org.apache.pekko.persistence.journal.inmem.InmemJournal;
import org.apache.pekko.testkit.javadsl.TestKit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import scala.collection.immutable.Seq;
import scala.concurrent.Future;
import scala.jdk.javaapi.CollectionConverters;
import scala.runtime.BoxedUnit;
import scala.util.Failure;
import scala.util.Try;

@Tag("real-time")
class PluginStoreTest {
    private static final ActorSystem SYSTEM = ActorSystem.create(
            "plain",
            ConfigFactory.parseString("""
                    pekko.actor.provider = local
                    pekko.persistence.journal.plugin = pekko.persistence.journal.inmem
                    pekko.persistence.journal.inmem.class = "%s"
                    """.formatted(SingleEventJournal.class.getName()))
                    .withFallback(ConfigFactory.defaultReference()));

    /** Rejects an atomic write of several events, as Pekko's plugin contract allows. */
    public static final class SingleEventJournal extends InmemJournal {
        public SingleEventJournal(Config config) {
            super(config);
        }

        @Override
        public Future<Seq<Try<BoxedUnit>>> asyncWriteMessages(Seq<AtomicWrite> writes) {
            if (writes.head().size() == 1) {
                return super.asyncWriteMessages(writes);
            }
            Try<BoxedUnit> rejection = new Failure<>(new UnsupportedOperationException("persistAll"));
            return Futures.successful(
                    CollectionConverters.asScala(List.of(rejection)).toList());
        }
    }

    @AfterAll
    static void stop() {
        TestKit.shutdownActorSystem(SYSTEM);
    }

    @Test
    void independent_entries_are_stored_by_a_journal_without_atomic_writes() {
        SystemStore.of(SYSTEM)
                .openJournal("list")
                .appendEach(1, List.of("a", "b", "c"))
                .join();

        List<Object> stored = new ArrayList<>();
        SystemStore.of(SYSTEM)
                .store()
                .openJournal("list")
                .acquireFenceAndReplay(1, Long.MAX_VALUE, entry -> stored.add(entry.payload()))
                .join();

        assertThat(stored).containsExactly("a", "b", "c");
    }

    @Test
    void an_atomic_write_is_not_split_for_such_a_journal() {
        JournalSession journal = SystemStore.of(SYSTEM).openJournal("entity");

        assertThatThrownBy(journal.append(1, List.of("a", "b"))::join).hasCauseInstanceOf(RejectedWriteException.class);
    }
}
