package dev.muster.runtime.startup;

import static dev.muster.runtime.startup.StoredDataTest.assertRefused;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.muster.runtime.Node;
import dev.muster.runtime.startup.Shop.BonusTill;
import dev.muster.runtime.startup.Shop.FreeVisit;
import dev.muster.runtime.startup.Shop.Guest;
import dev.muster.runtime.startup.Shop.Note;
import dev.muster.runtime.startup.Shop.PlainTill;
import dev.muster.runtime.startup.Shop.Till;
import dev.muster.runtime.startup.Shop.Visit;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.NotOwner;
import dev.muster.sharding.WorkflowStatus;
import dev.muster.sharding.bridge.Forwarder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Starts successive releases on one store while messages, reminders and workflows are pending. */
@SuppressWarnings("try") // some nodes are only started and stopped
@Tag("real-time")
@Tag("slow")
class StoredRequestsTest {
    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final EntitySettings PATIENT = EntitySettings.defaults().withAskTimeout(PATIENCE);
    private static final Duration MONTH = Duration.ofDays(30);
    private static final Duration BRIEF = Duration.ofMillis(700);

    @TempDir
    private Path data;

    @AfterEach
    void repairReceivers() {
        Shop.RECEIVERS_FAIL.set(false);
    }

    @Test
    void a_request_can_be_removed_only_when_no_reminder_has_it() {
        try (Node node = tills().start()) {
            node.entity(Till.class, "bar").await(new Till.TipLater(5, MONTH));
        }

        assertRefused(
                plainTills(), "Till [bar] has the pending reminder [tip]", "no request [Tip]", "upcastRequest(...)");

        try (Node node = tills().start()) {
            node.entity(Till.class, "bar").await(new Till.CancelTip());
        }
        plainTills().start().close();
    }

    @Test
    void a_pending_message_needs_an_upcast_and_arrives_through_it() {
        Shop.RECEIVERS_FAIL.set(true);
        try (Node node = tills().start()) {
            node.entity(Till.class, "door").await(new Till.SendTip("bar", 5));
        }

        assertRefused(plainTills(), "Till [door] has an unanswered message Tip to Till [bar]");

        try (Node node = bonusTills().start()) {
            node.entity(BonusTill.class, "door").await(new BonusTill.Total());
            await().atMost(PATIENCE)
                    .until(() -> node.entity(BonusTill.class, "bar").await(new BonusTill.Total()) == 10);
        }
    }

    @Test
    void a_key_keeps_its_reply_when_the_request_is_replaced_through_an_upcast() {
        try (Node node = tills().start()) {
            node.entity(Till.class, "bar").once("tip-1").await(new Till.Tip(5));
        }

        try (Node node = bonusTills().start()) {
            assertThat(node.entity(BonusTill.class, "bar").once("tip-1").await(new BonusTill.Bonus(10)))
                    .isEqualTo(5);
        }
    }

    @Test
    void requests_that_the_old_release_cannot_deliver_are_not_stored_while_it_can_return() {
        plainTills().start().close();

        try (Node node = tills().entity(Guest.class, Guest::new, PATIENT)
                .settings(Map.of("muster.keep-rollback", true))
                .start()) {
            node.entity(Till.class, "bar").await(new Till.Tip(1));
            node.entity(Guest.class, "ann").await(new Guest.Return(MONTH));

            assertWaits(node.entity(Till.class, "bar").ask(new Till.TipLater(5, MONTH), BRIEF));
            assertWaits(node.entity(Till.class, "bar").ask(new Till.SendTip("door", 5), BRIEF));
            assertWaits(node.entity(Guest.class, "ann").ask(new Guest.Leave(5), BRIEF));
        }

        assertRefused(
                plainTills(), "does not have the entity type Guest", "Guest [ann] has the pending reminder [return]");
        try (Node node = plainTills().settings(retired("Guest")).start()) {
            assertThat(node.entity(PlainTill.class, "bar").await(new PlainTill.Total()))
                    .isEqualTo(1);
        }
    }

    @Test
    void workflows_and_consumers_defer_a_new_request_until_rollback_is_ruled_out() {
        plainTills().start().close();
        Node.Builder release = visits().consumer("tips", Till.class, (event, to) -> {
            if (event.event().cents() == 100) {
                to.send(Till.class, "jar", new Till.Tip(1));
            }
        });

        try (Node node = release.settings(Map.of("muster.keep-rollback", true)).start()) {
            node.entity(Till.class, "door").await(new Till.Add(100));
            node.entity(Visit.class, "v").await(Visit.status());

            assertWaits(node.entity(Visit.class, "v").ask(Visit.start(new Visit.Plan(5)), BRIEF));
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(node.consumer("tips")
                                    .status()
                                    .toCompletableFuture()
                                    .join()
                                    .toString())
                            .contains("cannot read the request Tip of Till"));
        }

        try (Node node = release.settings(Map.of("muster.keep-rollback", false)).start()) {
            await().atMost(PATIENCE).until(() -> node.entity(Till.class, "jar").await(new Till.Total()) == 1);
        }
    }

    @Test
    void the_former_release_stops_storing_a_request_that_a_new_member_cannot_read() {
        try (Node former = tills().start()) {
            former.entity(Till.class, "bar").await(new Till.Add(1));
            try (Node next = plainTills().seeds(former.self().node().address()).start()) {
                String hosted = tillOn(former);

                assertWaits(former.entity(Till.class, hosted).ask(new Till.TipLater(5, MONTH), BRIEF));
            }

            // The key lets the request wait until the node has seen the other one leave.
            former.entity(Till.class, "bar").once("tip").await(new Till.TipLater(5, MONTH));
        }
    }

    @Test
    void a_type_can_be_dropped_only_when_none_of_its_workflows_is_running() {
        try (Node node = visits().start()) {
            node.entity(Visit.class, "v").await(Visit.start(new Visit.Plan(0)));
        }

        assertRefused(tills(), "the workflow Visit [v] is still running", "add \"Visit\" to muster.retired-types");

        try (Node node = visits().start()) {
            node.entity(Visit.class, "v").await(new Visit.Leave());
        }
        tills().start().close();
    }

    @Test
    void a_sender_type_can_be_dropped_only_when_its_messages_have_arrived() {
        Shop.RECEIVERS_FAIL.set(true);
        try (Node node = guests().start()) {
            node.entity(Guest.class, "ann").await(new Guest.Leave(5));
        }

        assertRefused(
                tills(),
                "does not have the entity type Guest",
                "Guest [ann] has an unanswered message Tip to Till [bar]");

        Shop.RECEIVERS_FAIL.set(false);
        try (Node node = guests().start()) {
            node.entity(Guest.class, "ann").await(new Guest.Leave(1));
            await().atMost(PATIENCE).until(() -> node.entity(Till.class, "bar").await(new Till.Total()) == 6);
        }
        tills().start().close();
    }

    @Test
    void a_receiver_type_must_be_retired_and_then_rejects_its_pending_messages() {
        Shop.RECEIVERS_FAIL.set(true);
        try (Node node = visits().start()) {
            node.entity(Visit.class, "v").await(Visit.start(new Visit.Plan(5)));
        }

        assertRefused(
                freeVisits(),
                "does not have the entity type Till",
                "Visit [v] has an unanswered message Tip to Till [bar]");

        try (Node node = freeVisits().settings(retired("Till")).start()) {
            WorkflowStatus end = node.entity(FreeVisit.class, "v").await(FreeVisit.end());

            assertThat(end.phase()).isEqualTo(WorkflowStatus.Phase.UNDONE);
            assertThat(end.detail()).contains("the entity type Till is retired");
        }
    }

    @Test
    void the_last_consumer_cannot_be_removed_while_it_has_unsent_messages() {
        Shop.RECEIVERS_FAIL.set(true);
        try (Node node = tills().consumer(
                        "tips", Till.class, (event, to) -> to.send(Till.class, "jar", new Till.Tip(1)))
                .start()) {
            node.entity(Till.class, "bar").await(new Till.Add(100));
            await().atMost(PATIENCE)
                    .until(() -> !node.unanswered(Forwarder.class).isEmpty());
        }

        assertRefused(tills(), "this release has no consumers", "an unanswered message Tip to Till [jar]");
    }

    @Test
    void a_node_of_the_former_release_can_restart_while_a_new_type_has_pending_work() {
        tills().start().close();

        try (Node next = guests().settings(Map.of("muster.keep-rollback", true)).start()) {
            next.entity(Guest.class, "ann").await(new Guest.Return(MONTH));

            tills().seeds(next.self().node().address()).start().close();
        }
    }

    @Test
    void a_node_with_fewer_types_starts_beside_its_peers_and_later_before_them() {
        try (Node full = guests().start()) {
            full.entity(Guest.class, "ann").await(new Guest.Return(MONTH));

            tills().seeds(full.self().node().address()).start().close();
        }
        tills().start().close();
    }

    @Test
    void a_node_with_fewer_types_that_formed_the_cluster_can_form_it_again() {
        try (Node small = tills().start();
                Node full = guests().seeds(small.self().node().address()).start()) {
            full.entity(Guest.class, "ann").await(new Guest.Return(MONTH));
        }

        tills().start().close();
    }

    @Test
    void a_type_cannot_be_both_hosted_and_retired() {
        assertRefused(tills().settings(retired("Till")), "muster.retired-types contains Till, which this node hosts");
    }

    private static String tillOn(Node node) {
        for (int number = 0; ; number++) {
            String id = "till-" + number;
            node.entity(Till.class, id).await(new Till.Total());
            if (node.where(Till.class, id)
                    .toCompletableFuture()
                    .join()
                    .filter(node.self().node()::equals)
                    .isPresent()) {
                return id;
            }
        }
    }

    private static void assertWaits(CompletionStage<?> ask) {
        assertThatThrownBy(() -> ask.toCompletableFuture().join())
                .cause()
                .isInstanceOf(NotOwner.class)
                .hasMessageContaining("cannot read the request Tip of Till");
    }

    private static Map<String, Object> retired(String type) {
        return Map.of("muster.retired-types", List.of(type));
    }

    private Node.Builder node() {
        return Node.named("shop").data(data).shards(4).entity(Note.class, Note::new, PATIENT);
    }

    private Node.Builder plainTills() {
        return node().entity(PlainTill.class, PlainTill::new, PATIENT);
    }

    private Node.Builder tills() {
        return node().entity(Till.class, Till::new, PATIENT);
    }

    private Node.Builder bonusTills() {
        return node().entity(BonusTill.class, BonusTill::new, PATIENT);
    }

    private Node.Builder guests() {
        return tills().entity(Guest.class, Guest::new, PATIENT);
    }

    private Node.Builder visits() {
        return tills().entity(Visit.class, Visit::new, PATIENT);
    }

    private Node.Builder freeVisits() {
        return node().entity(FreeVisit.class, FreeVisit::new, PATIENT);
    }
}
