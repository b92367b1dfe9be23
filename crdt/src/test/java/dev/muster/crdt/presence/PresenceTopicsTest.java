package dev.muster.crdt.presence;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.crdt.Presence;
import dev.muster.crdt.causal.HybridClock;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.keyspace.CrdtStore;
import dev.muster.crdt.replication.Handles;
import dev.muster.membership.MembershipEvent;
import dev.muster.membership.NodeId;
import dev.muster.membership.threads.ApplicationCode;
import dev.muster.membership.threads.NodeThreads;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests two nodes whose stores the test synchronizes directly. */
@Tag("extended")
class PresenceTopicsTest {
    private static final ApplicationCode CALLER = new ApplicationCode(NodeThreads.standalone("test"));
    private static final Duration HIDE_AFTER = Duration.ofSeconds(5);

    private static final Key ROOM = new Key("room", Key.Type.PRESENCE);

    private final long[] nanos = {-7};
    private final Node here = new Node(1);
    private final Node there = new Node(2);
    private final List<Presence.Diff> diffs = new ArrayList<>();

    private final class Node {
        final NodeId id;
        final CrdtStore store;
        final PresenceTopics topics;
        final Presence room;

        Node(long uid) {
            id = new NodeId("127.0.0.1", 2550 + (int) uid, uid);
            store = new CrdtStore(uid, new HybridClock(60_000), () -> 0);
            topics = new PresenceTopics(
                    id,
                    store,
                    Handles.handleContext(task -> CALLER.run("A subscriber", task::run)),
                    HIDE_AFTER,
                    () -> nanos[0]);
            room = topics.topic("room");
        }

        void pull(Node other) {
            store.join(ROOM.shard(), other.store.shard(ROOM.shard()).whole());
        }
    }

    private void sync() {
        here.pull(there);
        there.pull(here);
    }

    private List<String> causes(int diff) {
        List<String> causes = new ArrayList<>();
        diffs.get(diff).left().forEach(change -> causes.add("-" + change.entry().key() + " " + change.cause()));
        diffs.get(diff)
                .joined()
                .forEach(change -> causes.add("+" + change.entry().key() + " " + change.cause()));
        return causes;
    }

    @Test
    void an_entry_is_hidden_until_its_owner_is_a_member() {
        there.room.join("ann", Map.of("device", "phone"));
        sync();

        assertThat(here.room.list()).isEmpty();
        here.topics.onMembershipEvent(nanos[0], new MembershipEvent.Joined(there.id));

        assertThat(here.room.list()).extracting(Presence.Entry::key).containsExactly("ann");
        assertThat(here.room.list().get(0).metadata()).containsEntry("device", "phone");
        assertThat(here.room.list().get(0).node()).isEqualTo(there.id);
    }

    @Test
    void topics_are_listed_with_their_number_of_visible_sessions() {
        here.topics.topic("empty").join("eve", Map.of()).close();
        here.topics.topic("\u0001").join("bob", Map.of()).update(Map.of("status", "away"));
        there.room.join("ann", Map.of());
        there.room.join("ann", Map.of());
        sync();

        assertThat(here.topics.countSessionsByTopic()).isEqualTo(Map.of("\u0001", 1));
        here.topics.onMembershipEvent(nanos[0], new MembershipEvent.Joined(there.id));

        assertThat(here.topics.countSessionsByTopic()).isEqualTo(Map.of("\u0001", 1, "room", 2));
    }

    @Test
    void diffs_report_joins_updates_and_leaves_with_their_causes() {
        here.topics.onMembershipEvent(nanos[0], new MembershipEvent.Joined(there.id));
        here.room.join("bob", Map.of());
        var subscription = here.room.subscribe(diffs::add);

        Presence.Session session = there.room.join("ann", Map.of());
        sync();
        session.update(Map.of("status", "away"));
        sync();
        session.close();
        session.close();
        sync();
        there.room.join("eve", Map.of());
        sync();
        here.topics.onMembershipEvent(nanos[0], new MembershipEvent.Downed(there.id));
        subscription.close();

        assertThat(causes(0)).containsExactly("+bob JOINED");
        assertThat(causes(1)).containsExactly("+ann JOINED");
        assertThat(causes(2)).containsExactly("-ann UPDATED", "+ann UPDATED");
        assertThat(causes(3)).containsExactly("-ann LEFT");
        assertThat(causes(4)).containsExactly("+eve JOINED");
        assertThat(causes(5)).containsExactly("-eve NODE_GONE");
        assertThat(diffs).hasSize(6);
    }

    @Test
    void the_entries_of_a_departed_node_are_hidden_even_if_they_arrive_later() {
        here.topics.onMembershipEvent(nanos[0], new MembershipEvent.Joined(there.id));
        there.room.join("ann", Map.of());
        sync();
        there.room.join("eve", Map.of());

        here.topics.onMembershipEvent(nanos[0], new MembershipEvent.Removed(there.id));
        sync();

        assertThat(here.room.list()).isEmpty();
        assertThat(there.room.list()).hasSize(2);
    }

    @Test
    void a_departed_incarnation_stays_hidden_but_a_new_one_at_its_address_is_visible() {
        here.topics.onMembershipEvent(nanos[0], new MembershipEvent.Removed(there.id));
        here.topics.onMembershipEvent(nanos[0], new MembershipEvent.Up(there.id));
        assertThat(here.topics.visibleNodes().contains(there.id)).isFalse();

        NodeId reborn = new NodeId(there.id.host(), there.id.port(), 77);
        here.topics.onMembershipEvent(nanos[0], new MembershipEvent.Up(reborn));

        assertThat(here.topics.visibleNodes().contains(reborn)).isTrue();
    }

    @Test
    void one_key_may_have_several_sessions_and_a_closed_one_cannot_be_updated() {
        Presence.Session phone = here.room.join("ann", Map.of("device", "phone"));
        Presence.Session desk = here.room.join("ann", Map.of("device", "desk"));

        phone.close();

        assertThat(here.room.list()).containsExactly(desk.entry());
        assertThatThrownBy(() -> phone.update(Map.of())).isInstanceOf(IllegalStateException.class);
        assertThatThrownBy(() -> desk.update(Map.of("x", "y".repeat(64 << 10))))
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> desk.update(entries(1025)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage("metadata must have at most 1024 entries, had 1025");
        assertThat(here.room.list()).containsExactly(desk.entry());

        desk.update(entries(1024));

        assertThat(here.room.list()).containsExactly(desk.entry());
    }

    private static Map<String, String> entries(int count) {
        Map<String, String> entries = new HashMap<>();
        for (int i = 0; i < count; i++) {
            entries.put("name" + i, "");
        }
        return entries;
    }

    @Test
    void leaving_ends_all_sessions_of_this_node_only() {
        here.topics.onMembershipEvent(nanos[0], new MembershipEvent.Joined(there.id));
        there.room.join("ann", Map.of());
        here.room.join("bob", Map.of());
        here.topics.topic("other").join("bob", Map.of());
        sync();

        here.topics.closeLocalSessions();

        assertThat(here.room.list()).extracting(Presence.Entry::key).containsExactly("ann");
        assertThat(here.topics.topic("other").list()).isEmpty();
    }

    @Test
    void changes_on_which_a_listener_threw_are_included_in_its_next_diff() {
        int[] failures = {1};
        var subscription = here.room.subscribe(diff -> {
            if (failures[0]-- > 0) {
                throw new IllegalStateException("on purpose");
            }
            diffs.add(diff);
        });
        here.room.join("ann", Map.of());
        failures[0] = 1;
        here.room.join("bob", Map.of());
        here.room.join("eve", Map.of());
        subscription.close();

        assertThat(causes(0)).containsExactly("+ann JOINED");
        assertThat(causes(1)).containsExactly("+bob JOINED", "+eve JOINED");
        assertThat(diffs).hasSize(2);
    }

    @Test
    void entries_of_an_unreachable_node_are_hidden_after_a_delay_and_return_with_it() {
        here.topics.onMembershipEvent(nanos[0], new MembershipEvent.Joined(there.id));
        there.room.join("ann", Map.of());
        sync();
        var subscription = here.room.subscribe(diffs::add);

        here.topics.onMembershipEvent(nanos[0], new MembershipEvent.Unreachable(there.id));
        passes(Duration.ofMillis(4999));
        assertThat(here.room.list()).hasSize(1);
        passes(Duration.ofMillis(1));
        assertThat(here.room.list()).isEmpty();
        here.topics.onMembershipEvent(nanos[0], new MembershipEvent.Reachable(there.id));
        subscription.close();

        assertThat(causes(1)).containsExactly("-ann NODE_SILENT");
        assertThat(causes(2)).containsExactly("+ann JOINED");
        assertThat(diffs).hasSize(3);
    }

    @Test
    void a_session_ends_when_its_lease_is_not_renewed() {
        Presence.Session session = here.room.join("ann", Map.of(), Duration.ofSeconds(10));
        passes(Duration.ofSeconds(9));
        assertThat(session.renew()).isTrue();
        passes(Duration.ofSeconds(9));
        assertThat(here.room.list()).hasSize(1);

        passes(Duration.ofSeconds(1));

        assertThat(here.room.list()).isEmpty();
        assertThat(session.renew()).isFalse();
        assertThatThrownBy(() -> here.room.join("ann", Map.of(), Duration.ZERO))
                .isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void a_session_that_joined_and_left_between_two_calls_is_not_reported() {
        List<Runnable> queue = new ArrayList<>();
        Presence room = new PresenceTopics(here.id, here.store, Handles.handleContext(queue::add), HIDE_AFTER, () -> 0)
                .topic("room");
        var subscription = room.subscribe(diffs::add);
        queue.remove(0).run();

        room.join("ann", Map.of()).close();
        room.join("bob", Map.of());
        while (!queue.isEmpty()) {
            queue.remove(0).run();
        }
        subscription.close();

        assertThat(diffs).hasSize(2);
        assertThat(causes(1)).containsExactly("+bob JOINED");
    }

    @Test
    void keys_and_sessions_are_counted_and_those_of_one_key_are_found() {
        here.topics.onMembershipEvent(nanos[0], new MembershipEvent.Joined(there.id));
        Presence.Session phone = here.room.join("ann", Map.of("device", "phone"));
        Presence.Session desk = there.room.join("ann", Map.of("device", "desk"));
        there.room.join("anna", Map.of());
        sync();

        assertThat(here.room.count()).isEqualTo(new Presence.Count(2, 3));
        assertThat(here.room.list("ann")).containsExactlyInAnyOrder(phone.entry(), desk.entry());
        phone.close();
        assertThat(here.room.count()).isEqualTo(new Presence.Count(2, 2));
        here.topics.onMembershipEvent(nanos[0], new MembershipEvent.Downed(there.id));
        assertThat(here.room.count()).isEqualTo(new Presence.Count(0, 0));
        assertThat(here.room.list("ann")).isEmpty();
    }

    @Test
    void a_key_that_returns_within_the_grace_period_is_not_reported_as_left() {
        here.topics.onMembershipEvent(nanos[0], new MembershipEvent.Joined(there.id));
        Presence.Session first = there.room.join("ann", Map.of());
        there.room.join("bob", Map.of());
        sync();
        var subscription = here.room.subscribe(Duration.ofSeconds(3), diffs::add);

        here.topics.onMembershipEvent(nanos[0], new MembershipEvent.Downed(there.id));
        passes(Duration.ofMillis(2999));
        assertThat(diffs).hasSize(1);
        Presence.Session second = here.room.join("ann", Map.of());
        passes(Duration.ofMillis(1));
        subscription.close();

        assertThat(causes(1)).containsExactly("-ann RETURNED", "+ann RETURNED");
        assertThat(diffs.get(1).left().get(0).entry()).isEqualTo(first.entry());
        assertThat(diffs.get(1).joined().get(0).entry()).isEqualTo(second.entry());
        assertThat(causes(2)).containsExactly("-bob NODE_GONE");
        assertThat(diffs).hasSize(3);
    }

    @Test
    void a_leave_is_reported_without_a_grace_period_if_the_key_has_another_session() {
        Presence.Session phone = here.room.join("ann", Map.of());
        here.room.join("ann", Map.of());
        var subscription = here.room.subscribe(Duration.ofSeconds(3), diffs::add);

        phone.close();
        subscription.close();

        assertThat(causes(1)).containsExactly("-ann LEFT");
    }

    @Test
    void nothing_is_reported_for_a_node_hidden_for_less_than_the_grace_period() {
        here.topics.onMembershipEvent(nanos[0], new MembershipEvent.Joined(there.id));
        there.room.join("ann", Map.of());
        sync();
        var subscription = here.room.subscribe(Duration.ofSeconds(3), diffs::add);

        here.topics.onMembershipEvent(nanos[0], new MembershipEvent.Unreachable(there.id));
        passes(HIDE_AFTER);
        assertThat(here.room.list()).isEmpty();
        passes(Duration.ofSeconds(2));
        here.topics.onMembershipEvent(nanos[0], new MembershipEvent.Reachable(there.id));
        passes(Duration.ofSeconds(10));
        subscription.close();

        assertThat(diffs).hasSize(1);
    }

    @Test
    void applying_all_diffs_always_yields_the_current_session_list() {
        for (int seed = 0; seed < 20; seed++) {
            nanos[0] = -7;
            Node first = new Node(1);
            Node second = new Node(2);
            Set<Presence.Entry> followed = new HashSet<>();
            var subscription = first.room.subscribe(diff -> {
                diff.left()
                        .forEach(change ->
                                assertThat(followed.remove(change.entry())).isTrue());
                diff.joined()
                        .forEach(change ->
                                assertThat(followed.add(change.entry())).isTrue());
            });
            SplittableRandom random = new SplittableRandom(seed);
            List<Presence.Session> sessions = new ArrayList<>();
            for (int step = 0; step < 100; step++) {
                Node node = random.nextBoolean() ? first : second;
                int any = sessions.isEmpty() ? 0 : random.nextInt(sessions.size());
                switch (random.nextInt(sessions.isEmpty() ? 2 : 6)) {
                    case 0, 1 -> sessions.add(node.room.join("key" + random.nextInt(5), Map.of()));
                    case 2 -> sessions.get(any).update(Map.of("step", "" + step));
                    case 3 -> sessions.remove(any).close();
                    case 4 -> first.pull(second);
                    default ->
                        first.topics.onMembershipEvent(
                                nanos[0] += HIDE_AFTER.toNanos(),
                                random.nextBoolean()
                                        ? new MembershipEvent.Unreachable(second.id)
                                        : new MembershipEvent.Reachable(second.id));
                }
                PresenceState fresh = PresenceState.empty(ROOM)
                        .updatedTo(first.store.shard(ROOM.shard()).key(ROOM), first.topics.visibleNodes());

                assertThat(first.room.list()).as("seed %d", seed).isEqualTo(fresh.entries());
                assertThat(first.room.count()).as("seed %d", seed).isEqualTo(fresh.count());
                assertThat(followed).as("seed %d", seed).isEqualTo(Set.copyOf(fresh.entries()));
            }
            subscription.close();
        }
    }

    private void passes(Duration time) {
        nanos[0] += time.toNanos();
        here.topics.tick(nanos[0]);
    }

    @Test
    void a_listener_is_not_called_again_within_its_interval() {
        here.room.subscribe(Duration.ZERO, Duration.ofDays(1), diffs::add);

        here.room.join("ann", Map.of());

        assertThat(diffs).hasSize(1);
    }
}
