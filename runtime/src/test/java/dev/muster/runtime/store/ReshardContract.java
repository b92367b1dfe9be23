package dev.muster.runtime.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.muster.entities.journal.StoreLimits;
import dev.muster.entities.journal.SystemStore;
import dev.muster.membership.store.Journal;
import dev.muster.membership.store.Store;
import dev.muster.persistence.command.StoreCommandResult;
import dev.muster.persistence.ctl.ReshardCommand;
import dev.muster.runtime.Node;
import dev.muster.runtime.StartFailure;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.PlacementKey;
import dev.muster.sharding.Request;
import dev.muster.sharding.Wire;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What {@code muster ctl reshard} does on every store, with real nodes before and after. */
abstract class ReshardContract {
    private static final Set<String> WRITES = Set.of("append", "saveSnapshot", "deleteTo", "deleteSnapshots");

    /** Points a node to this test's store. */
    abstract Node.Builder stored(Node.Builder node);

    /** Returns the options that point the command to this test's store. */
    abstract List<String> storeOptions();

    @Test
    @Tag("chaos")
    void pending_work_runs_once_after_the_number_of_shards_is_raised() {
        assertWorkSurvives(256, 1000);
    }

    @Test
    @Tag("slow")
    void pending_work_runs_once_after_the_number_of_shards_is_raised_and_lowered() {
        assertWorkSurvives(256, 1000, 7);
    }

    @Test
    @Tag("slow")
    void a_running_cluster_is_refused_and_stays_usable() {
        Household household = new Household(3);
        try (Node node = household.declareEntities(node(4)).start()) {
            household.storeEntityWork(node);

            assertThatThrownBy(() -> reshard("home", "8", "--apply", "--they-are-stopped"))
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessageMatching(".*(is in use; stop all nodes|may be running at .*; stop them first).*");
        }

        assertEntityWorkRuns(household, 4);
    }

    @Test
    @Tag("slow")
    void no_node_starts_after_an_interruption_and_any_number_of_shards_completes_it() {
        Household household = storeEntityWork(20, 4);

        assertThat(isInterrupted(64, 30)).isTrue();

        for (int shards : List.of(4, 64)) {
            Node.Builder node = household
                    .declareEntities(node(shards))
                    .settings(Map.of("muster.changed-settings", List.of("muster.shards")));
            assertThatThrownBy(() -> node.start().close())
                    .isInstanceOf(StartFailure.class)
                    .hasMessageContainingAll("was interrupted", "muster ctl reshard home " + shards + " --apply");
        }
        assertThat(reshard("home", "3", "--apply").text()).containsPattern("Alarm +unfinished +20 +0");
        assertEntityWorkRuns(household, 3);
    }

    @Test
    @Tag("chaos")
    void an_interruption_after_any_write_loses_nothing() {
        Household household = storeEntityWork(12, 2);

        int writes = 0;
        for (boolean wasInterrupted = true; wasInterrupted; writes++) {
            wasInterrupted = false;
            for (int shards : List.of(3, 2)) {
                if (isInterrupted(shards, writes)) {
                    wasInterrupted = true;
                    assertThat(reshard("home", Integer.toString(shards), "--apply")
                                    .text())
                            .as("after %d writes toward %d shards", writes, shards)
                            .containsPattern("Alarm +unfinished +12 +0")
                            .containsPattern("Lamp +unfinished +0 +12");
                }
            }
        }

        assertThat(writes).isGreaterThan(40);
        assertEntityWorkRuns(household, 2);
    }

    /** {@link Household.Alarm} with a placement key, which is "id" for all of a household's ids. */
    @Wire("Alarm")
    @PlacementKey(separator = "-")
    static final class KeyedAlarm extends DurableEntity<KeyedAlarm, Integer> {
        record Arm() implements Request<KeyedAlarm, Void> {}

        record Ring() implements Request<KeyedAlarm, Void> {}

        KeyedAlarm(Household household) {
            super(0);
            on(
                    Arm.class,
                    arm -> save(0).remind("ring", Duration.ofSeconds(3), new Ring())
                            .thenDone());
            on(Ring.class, ring -> {
                household.finish("rang " + id());
                return save(1).thenDone();
            });
        }
    }

    private Node.Builder keyed(Household household, int shards) {
        return node(shards)
                .entity(KeyedAlarm.class, () -> new KeyedAlarm(household))
                .settings(Map.of("muster.retired-types", List.of("Mailbox", "Lamp")));
    }

    @Test
    @Tag("slow")
    void a_new_placement_key_is_refused_until_the_reminders_have_moved() {
        Household household = storeEntityWork(10, 8);

        assertThatThrownBy(() -> keyed(household, 8).start().close())
                .isInstanceOf(StartFailure.class)
                .hasMessageContaining("run: muster ctl reshard home 8 --separator 'Alarm=-' --apply");
        assertThatThrownBy(() -> reshard("home", "8", "--separator", "Alram=-", "--apply"))
                .hasMessageContaining("no type 'Alram'");
        assertThatThrownBy(() -> reshard("home", "8", "--separator", "Alarm=x", "--apply"))
                .hasMessageContaining("has the separator 'x'");
        assertThat(reshard("home", "8", "--separator", "Alarm=-", "--apply").text())
                .contains("with Alarm placed by the part of the id before '-'");
        assertThatThrownBy(() -> household.declareEntities(node(8)).start().close())
                .hasMessageContaining("run: muster ctl reshard home 8 --separator 'Alarm=' --apply");
        reshard("home", "5", "--apply");

        household.release();
        assertWorkRuns(household, keyed(household, 5), household.expectedWork("rang "));
    }

    @Test
    @Tag("slow")
    void a_placement_key_can_be_removed_again() {
        Household household = storeEntityWork(10, 8);
        reshard("home", "8", "--separator", "Alarm=-", "--separator", "Lamp=-", "--apply");

        reshard("home", "8", "--separator", "Alarm=", "--separator", "Lamp=", "--apply");

        assertEntityWorkRuns(household, 8);
    }

    private void assertWorkSurvives(int oldShards, int... newShards) {
        Household household = new Household(20);
        try (Node first = household.declare(node(oldShards)).start();
                Node second = household
                        .declare(node(oldShards))
                        .seeds(first.self().node().address())
                        .start()) {
            household.storeWork(second);
        }

        for (int shards : newShards) {
            assertThat(reshard("home", Integer.toString(shards), "--apply").text())
                    .contains("The cluster home now has " + shards + " shards");
        }

        household.release();
        assertWorkRuns(
                household,
                household.declare(node(newShards[newShards.length - 1])),
                household.expectedWork("rang ", "lit ", "woke ", "delivered to-", "consumed to-"));
    }

    final Household storeEntityWork(int size, int shards) {
        Household household = new Household(size);
        try (Node node = household.declareEntities(node(shards)).start()) {
            household.storeEntityWork(node);
        }
        return household;
    }

    final void assertEntityWorkRuns(Household household, int shards) {
        household.release();
        assertWorkRuns(household, household.declareEntities(node(shards)), household.expectedWork("rang ", "lit "));
    }

    /** Sends no request, so the node has to find all work in the store. */
    private static void assertWorkRuns(Household household, Node.Builder builder, List<String> expected) {
        Node node = builder.start();
        try {
            await().atMost(Household.PATIENCE)
                    .untilAsserted(() -> assertThat(household.finishedWork()).containsAll(expected));
        } finally {
            node.close();
        }
        assertThat(household.finishedWork()).containsExactlyInAnyOrderElementsOf(expected);
    }

    final Node.Builder node(int shards) {
        return stored(Node.named("home").shards(shards));
    }

    final StoreCommandResult reshard(String... arguments) {
        return ReshardCommand.run(withStoreOptions(arguments), Map.of());
    }

    private List<String> withStoreOptions(String... arguments) {
        List<String> all = new ArrayList<>(List.of(arguments));
        all.addAll(storeOptions());
        return all;
    }

    /** Runs the command on a store that accepts only so many writes to the shards, and returns whether it failed. */
    private boolean isInterrupted(int shards, int writes) {
        AtomicInteger writesLeft = new AtomicInteger(writes);
        try {
            new StoreResharder(store -> limitWrites(store, writesLeft))
                    .reshard(ReshardCommand.parse(
                            withStoreOptions("home", Integer.toString(shards), "--apply"), Map.of()));
            return false;
        } catch (IllegalStateException failure) {
            assertThat(failure).hasMessageContainingAll("the power is off", "run this command again");
            return true;
        }
    }

    private static SystemStore limitWrites(SystemStore real, AtomicInteger writesLeft) {
        return new SystemStore(
                limitWrites(Store.class, real.store(), writesLeft), StoreLimits.NONE, real.platform(), Runnable::run);
    }

    private static <T> T limitWrites(Class<T> type, T target, AtomicInteger writesLeft) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
                    if (WRITES.contains(method.getName()) && writesLeft.getAndDecrement() <= 0) {
                        return CompletableFuture.failedFuture(new IOException("the power is off"));
                    }
                    Object result = method.invoke(target, arguments);
                    return result instanceof Journal journal ? limitWrites(Journal.class, journal, writesLeft) : result;
                }));
    }
}
