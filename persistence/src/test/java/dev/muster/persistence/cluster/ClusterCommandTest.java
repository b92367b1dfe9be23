package dev.muster.persistence.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigException;
import dev.muster.membership.ClusterRecord;
import dev.muster.membership.NodeId;
import dev.muster.membership.Witness;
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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClusterCommandTest {
    private static final NodeId STAYS = new NodeId("127.0.0.1", 1, 11);
    private static final NodeId LOST = new NodeId("127.0.0.1", 2, 12);

    @TempDir
    Path folder;

    private SqliteWitness witness;
    private LostMembers members;

    @BeforeEach
    void record() {
        witness = new SqliteWitness(SqliteSettings.of(folder.resolve("journal.db")), "shop");
        members = new LostMembers(witness, Duration.ofMillis(1));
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
    void a_record_is_shown() throws Exception {
        assertThat(run("show", "shop"))
                .isEqualTo("In the cluster shop (abc) 2 members count: 127.0.0.1:1, 127.0.0.1:2.");
    }

    @Test
    void nothing_is_done_before_it_is_confirmed_that_the_others_are_stopped() {
        assertThatThrownBy(() -> run("without", "shop", "127.0.0.1:2"))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageStartingWith("nothing was done. With --they-are-stopped, the cluster shop goes on with"
                        + " [127.0.0.1:1], and without [127.0.0.1:2]");

        assertThat(members.record().voters()).containsExactly(STAYS, LOST);
    }

    @Test
    void who_is_lost_counts_no_more_and_never_again() throws Exception {
        ClusterRecord next = members.goOnWithout(List.of("127.0.0.1:2"));

        assertThat(next.voters()).containsExactly(STAYS);
        assertThat(next.out()).containsExactly(LOST);
        assertThat(members.record()).isEqualTo(next);
    }

    @Test
    void a_member_that_answers_is_not_lost() throws IOException {
        try (ServerSocket port = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            NodeId alive = new NodeId("127.0.0.1", port.getLocalPort(), 13);
            replace(members.record().next(0xabc, new TreeSet<>(List.of(STAYS, alive)), List.of()));

            assertThatThrownBy(() -> members.goOnWithout(List.of(alive.address())))
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessage(alive.address() + " answers, so it is not lost; stop it first");
        }
    }

    @Test
    void a_cluster_that_goes_on_by_itself_is_left_alone() {
        ClusterRecord seen = members.record();
        replace(seen.next(0xabc, new TreeSet<>(List.of(LOST)), List.of(STAYS)));
        LostMembers late = new LostMembers(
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

        assertThatThrownBy(() -> late.goOnWithout(List.of("127.0.0.1:2")))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageStartingWith("the record has changed meanwhile");
    }

    @Test
    void mistakes_are_named() {
        assertThatThrownBy(() -> run("without", "shop", "127.0.0.1:9", "--they-are-stopped"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage("no member is recorded at '127.0.0.1:9'; recorded are [127.0.0.1:1, 127.0.0.1:2]");
        assertThatThrownBy(() -> run("show", "shpo"))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("was its name mistyped?");
        assertThatThrownBy(() -> run("show", "shop", "--colour", "red"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageStartingWith("cannot use '--colour red'");
        assertThatThrownBy(() -> run("show"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageStartingWith("usage: muster ctl cluster");
    }

    @Test
    void the_last_option_that_names_a_store_says_which_is_meant() throws Exception {
        assertThat(run("--keyspace", "other", "show", "shop", "--data", folder.toString()))
                .startsWith("In the cluster shop");
        assertThatThrownBy(() -> run("--data", folder.toString(), "show", "shop", "--config", "missing.conf"))
                .isInstanceOf(ConfigException.IO.class);
    }

    @Test
    void an_empty_value_is_refused_and_so_is_one_for_the_confirmation() {
        assertThatThrownBy(() -> run("show", "shop", "--data", "")).hasMessageStartingWith("cannot use '--data'");
        assertThatThrownBy(() -> run("without", "shop", "127.0.0.1:2", "--they-are-stopped=false"))
                .hasMessageStartingWith("cannot use");
    }

    private String run(String... arguments) throws InterruptedException {
        return ClusterCommand.run(List.of(arguments), Map.of("MUSTER_DATA", folder.toString()));
    }
}
