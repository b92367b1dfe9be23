package dev.muster.persistence.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigException;
import dev.muster.membership.NodeId;
import dev.muster.membership.record.ClusterRecord;
import dev.muster.membership.record.Witness;
import dev.muster.persistence.sqlite.SqliteSettings;
import dev.muster.persistence.sqlite.SqliteWitness;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("real-time")
class ClusterCommandTest {
    private static final NodeId STAYS = new NodeId("127.0.0.1", 1, 11);
    private static final NodeId LOST = new NodeId("127.0.0.1", 2, 12);

    @TempDir
    Path folder;

    private SqliteWitness witness;
    private LostMemberRemover members;

    @BeforeEach
    void record() {
        witness = new SqliteWitness(SqliteSettings.of(folder.resolve("journal.db")), "shop");
        members = new LostMemberRemover(witness, Duration.ofMillis(1));
        replace(ClusterRecord.NONE.next(0xabc, new TreeSet<>(List.of(STAYS, LOST)), List.of()));
    }

    @AfterEach
    void close() {
        witness.close();
    }

    private void replace(ClusterRecord next) {
        assertThat(witness.replace(next)).succeedsWithin(Duration.ofMinutes(1)).isEqualTo(next);
    }

    @Test
    void show_prints_the_record() throws Exception {
        assertThat(run("show", "shop"))
                .isEqualTo("The cluster shop (abc) has 2 voting members: 127.0.0.1:1, 127.0.0.1:2.");
    }

    @Test
    void without_changes_nothing_unless_confirmed() {
        assertThatThrownBy(() -> run("without", "shop", "127.0.0.1:2"))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageStartingWith("nothing was changed. With --they-are-stopped, the cluster shop continues with "
                        + "[127.0.0.1:1] and without [127.0.0.1:2]");

        assertThat(members.readRecord().voters()).containsExactly(STAYS, LOST);
    }

    @Test
    void a_lost_member_is_removed_permanently() throws Exception {
        ClusterRecord next = members.removeMembers(List.of("127.0.0.1:2"));

        assertThat(next.voters()).containsExactly(STAYS);
        assertThat(next.out()).containsExactly(LOST);
        assertThat(members.readRecord()).isEqualTo(next);
    }

    @Test
    void a_member_that_accepts_connections_is_not_removed() throws IOException {
        try (ServerSocket port = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            NodeId alive = new NodeId("127.0.0.1", port.getLocalPort(), 13);
            replace(members.readRecord().next(0xabc, new TreeSet<>(List.of(STAYS, alive)), List.of()));

            assertThatThrownBy(() -> members.removeMembers(List.of(alive.address())))
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessage(alive.address() + " accepts connections, so it is not lost; stop it first");
        }
    }

    @Test
    void the_removal_is_aborted_if_the_record_changes_during_the_wait() {
        ClusterRecord seen = members.readRecord();
        replace(seen.next(0xabc, new TreeSet<>(List.of(LOST)), List.of(STAYS)));
        LostMemberRemover late = new LostMemberRemover(
                new Witness() {
                    @Override
                    public CompletionStage<ClusterRecord> read() {
                        return CompletableFuture.completedFuture(seen);
                    }

                    @Override
                    public CompletionStage<ClusterRecord> replace(ClusterRecord next) {
                        return witness.replace(next);
                    }
                },
                Duration.ofMillis(1));

        assertThatThrownBy(() -> late.removeMembers(List.of("127.0.0.1:2")))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageStartingWith("the record changed during the wait");
    }

    @Test
    void invalid_arguments_are_reported_specifically() {
        assertThatThrownBy(() -> run("without", "shop", "127.0.0.1:9", "--they-are-stopped"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage(
                        "no member is recorded at '127.0.0.1:9'; the recorded members are [127.0.0.1:1, 127.0.0.1:2]");
        assertThatThrownBy(() -> run("show", "shpo"))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("no record of a cluster with that name; check the spelling");
        assertThatThrownBy(() -> run("show", "shop", "--colour", "red"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageStartingWith("cannot use '--colour red'");
        assertThatThrownBy(() -> run("show"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageStartingWith("usage: muster ctl cluster");
    }

    @Test
    void the_last_store_option_selects_the_store() throws Exception {
        assertThat(run("--keyspace", "other", "show", "shop", "--data", folder.toString()))
                .startsWith("The cluster shop (abc) has");
        assertThatThrownBy(() -> run("--data", folder.toString(), "show", "shop", "--config", "missing.conf"))
                .isInstanceOf(ConfigException.IO.class);
    }

    @Test
    void rejects_an_empty_option_value_and_a_value_for_the_confirmation_flag() {
        assertThatThrownBy(() -> run("show", "shop", "--data", "")).hasMessageStartingWith("cannot use '--data'");
        assertThatThrownBy(() -> run("without", "shop", "127.0.0.1:2", "--they-are-stopped=false"))
                .hasMessageStartingWith("cannot use");
    }

    private String run(String... arguments) throws InterruptedException {
        return ClusterCommand.run(List.of(arguments), Map.of("MUSTER_DATA", folder.toString()));
    }
}
