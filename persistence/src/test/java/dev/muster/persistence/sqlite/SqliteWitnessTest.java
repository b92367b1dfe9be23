package dev.muster.persistence.sqlite;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import dev.muster.membership.NodeId;
import dev.muster.membership.record.ClusterRecord;
import dev.muster.membership.record.Witness;
import dev.muster.persistence.WitnessContract;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import org.apache.pekko.actor.ActorSystem;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("real-time")
@Tag("extended")
class SqliteWitnessTest extends WitnessContract {
    private static final Duration SOON = Duration.ofMinutes(1);

    @TempDir
    static Path shared;

    @Override
    protected Config plugins() {
        return SqliteConfig.on(shared.resolve("journal.db"));
    }

    @Override
    protected Witness witness(ActorSystem system, String clusterName) {
        return SqliteFile.witness(system, clusterName);
    }

    @Test
    void the_first_write_of_a_member_that_outlived_the_record_restores_it(@TempDir Path folder) {
        ClusterRecord first =
                new ClusterRecord(9, 7, new TreeSet<>(List.of(new NodeId("10.0.0.1", 25520, 1))), List.of());
        ClusterRecord second =
                new ClusterRecord(9, 7, new TreeSet<>(List.of(new NodeId("10.0.0.2", 25520, 2))), List.of());

        try (SqliteWitness witness = new SqliteWitness(SqliteSettings.of(folder.resolve("journal.db")), "shop")) {
            assertThat(witness.replace(first)).succeedsWithin(SOON).isEqualTo(first);
            assertThat(witness.replace(second)).succeedsWithin(SOON).isEqualTo(first);
        }
    }

    /** Later nodes may have other addresses, so they could not detect that the recorded members have terminated. */
    @Test
    void a_cluster_record_is_dropped_once_no_process_has_the_file_open(@TempDir Path folder) {
        SqliteSettings file = SqliteSettings.of(folder.resolve("journal.db"));
        NodeId node = new NodeId("10.0.0.1", 25520, 1);
        ClusterRecord first = ClusterRecord.NONE.next(7, new TreeSet<>(List.of(node)), List.of());
        try (SqliteWitness running = new SqliteWitness(file, "shop")) {
            assertThat(running.replace(first)).succeedsWithin(SOON).isEqualTo(first);

            SqliteFile.check(file.file());

            assertThat(running.read()).succeedsWithin(SOON).isEqualTo(first);
        }

        SqliteFile.check(file.file());

        try (SqliteWitness next = new SqliteWitness(file, "shop")) {
            assertThat(next.read()).succeedsWithin(SOON).isEqualTo(ClusterRecord.NONE);
            assertThat(next.replace(first)).succeedsWithin(SOON).isEqualTo(first);
        }
    }

    /** Otherwise, seeds that each have their own file would each form a cluster. */
    @Test
    void an_expired_record_counts_only_once_several_nodes_have_shared_the_file(@TempDir Path folder) {
        SqliteSettings file = SqliteSettings.of(folder.resolve("journal.db"));
        List<NodeId> nodes = List.of(new NodeId("10.0.0.1", 25520, 1), new NodeId("10.0.0.1", 25521, 2));
        List<Boolean> hasExpired = new ArrayList<>();

        for (int size : new int[] {1, 2, 1}) {
            try (SqliteWitness running = new SqliteWitness(file, "shop")) {
                ClusterRecord record = ClusterRecord.NONE.next(7, new TreeSet<>(nodes.subList(0, size)), List.of());
                assertThat(running.replace(record)).succeedsWithin(SOON).isEqualTo(record);
                assertThat(running.hasRecordExpired()).succeedsWithin(SOON).isEqualTo(false);
            }
            SqliteFile.check(file.file());
            try (SqliteWitness next = new SqliteWitness(file, "shop")) {
                hasExpired.add(next.hasRecordExpired().toCompletableFuture().join());
            }
        }

        assertThat(hasExpired).containsExactly(false, true, true);
    }
}
