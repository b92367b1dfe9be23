package dev.muster.persistence;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import dev.muster.membership.NodeId;
import dev.muster.membership.record.ClusterRecord;
import dev.muster.membership.record.RecordFlags;
import dev.muster.membership.record.Witness;
import dev.muster.membership.wire.Extension;
import dev.muster.membership.wire.Extensions;
import java.util.Collections;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.ActorSystem;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Tests the guarantees of the cluster record that every store must provide, using two actor systems as two nodes. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
public abstract class WitnessContract {
    private static final NodeId A = new NodeId("127.0.0.1", 1, Long.MIN_VALUE);
    private static final NodeId B = new NodeId("::1", 2, 7);

    private ActorSystem firstSystem;
    private ActorSystem secondSystem;

    /** Returns the configuration that selects the plugins under test. */
    protected abstract Config plugins();

    /** Returns the witness that a node with this actor system would use. */
    protected abstract Witness witness(ActorSystem system, String clusterName);

    @BeforeAll
    void start() {
        firstSystem = PluginFixture.start(plugins());
        secondSystem = PluginFixture.start(plugins());
    }

    @AfterAll
    void stop() {
        PluginFixture.stop(firstSystem);
        PluginFixture.stop(secondSystem);
    }

    @Test
    void one_of_two_competing_updates_wins_and_the_loser_receives_its_record() {
        Witness first = witness(firstSystem, "raced");
        Witness second = witness(secondSystem, "raced");
        assertThat(await(first.read())).isEqualTo(ClusterRecord.NONE);
        ClusterRecord won = ClusterRecord.NONE.next(Long.MIN_VALUE, members(A, B), List.of(B, A));

        assertThat(await(first.replace(won))).isEqualTo(won);
        assertThat(await(second.replace(ClusterRecord.NONE.next(7, members(B), List.of()))))
                .isEqualTo(won);

        assertThat(await(second.read())).isEqualTo(won);
        ClusterRecord left = won.next(won.clusterId(), Collections.emptySortedSet(), List.of());
        assertThat(await(second.replace(left))).isEqualTo(left);
        assertThat(await(first.replace(won.next(8, members(A), List.of())))).isEqualTo(left);
    }

    @Test
    void each_cluster_name_has_its_own_record() {
        ClusterRecord one = ClusterRecord.NONE.next(1, members(A), List.of());
        await(witness(firstSystem, "one").replace(one));

        assertThat(await(witness(secondSystem, "other").read())).isEqualTo(ClusterRecord.NONE);
        assertThat(await(witness(secondSystem, "one").read())).isEqualTo(one);
    }

    @Test
    void a_challenge_and_an_unknown_optional_extension_are_stored() {
        Extensions unknown = Extensions.of(Extension.optional(99, out -> out.writeString("new")));
        ClusterRecord record = RecordFlags.withChallenge(
                ClusterRecord.NONE.next(1, members(A), List.of(B)).withExtensions(unknown), 5);

        await(witness(firstSystem, "extended").replace(record));

        assertThat(await(witness(secondSystem, "extended").read())).isEqualTo(record);
    }

    private static SortedSet<NodeId> members(NodeId... members) {
        return new TreeSet<>(List.of(members));
    }

    private static ClusterRecord await(CompletionStage<ClusterRecord> stage) {
        return CompletableFuture.completedFuture(0)
                .thenCompose(start -> stage)
                .orTimeout(60, TimeUnit.SECONDS)
                .join();
    }
}
