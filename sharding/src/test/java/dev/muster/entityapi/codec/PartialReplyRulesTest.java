package dev.muster.entityapi.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.entityapi.protocol.RolloutGuard;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.entityapi.schema.UnreadComponent;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.NotOwner;
import dev.muster.sharding.Request;
import dev.muster.sharding.TestProtocols;
import dev.muster.sharding.Wire;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.cluster.release.RolloutCheck;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A request can contain {@code Settings} but not {@code Page}. The type stores nothing, so no contract has its schema. */
@SuppressWarnings("SameNameButDifferent") // Both releases use the same names.
class PartialReplyRulesTest {
    private static final TypeProtocol OLD = TestProtocols.of(EntityType.of(Old.class, Old::new));
    private static final TypeProtocol NEW = TestProtocols.of(EntityType.of(New.class, New::new));
    private static final New.Settings PLAIN = new New.Settings("ann", false, Optional.empty(), List.of(), null, "hi");

    private final RolloutGuard guard = new RolloutGuard();

    @Wire("Member")
    static final class Old extends Entity<Old> {
        record Settings(String name, String fax, String pager) {}

        record Page(List<Settings> all) {}

        record Get() implements Request<Old, Page> {}

        record Put(Optional<Settings> settings) implements Request<Old, Void> {}

        Old() {
            on(Get.class, get -> reply(new Page(List.of())));
            on(Put.class, put -> done());
        }
    }

    @Wire("Member")
    static final class New extends Entity<New> {
        @Wire(expendable = "greeting", dropped = "fax")
        record Settings(
                String name,
                boolean optOut,
                Optional<Boolean> consent,
                @Wire("tags") List<String> tags,
                @Nullable List<String> blocked,
                String greeting) {}

        record Page(List<Settings> all, long visits) {}

        record Get() implements Request<New, Page> {}

        record Put(Optional<Settings> settings) implements Request<New, Void> {}

        New() {
            on(Get.class, get -> reply(new Page(List.of(), 0)));
            on(Put.class, put -> done());
        }
    }

    static Stream<New.Settings> withValue() {
        return Stream.of(
                new New.Settings("ann", true, Optional.empty(), List.of(), null, null),
                new New.Settings("ann", false, Optional.of(false), List.of(), null, null),
                new New.Settings("ann", false, Optional.empty(), List.of("a"), null, null),
                new New.Settings("ann", false, Optional.empty(), List.of(), List.of(), null));
    }

    @ParameterizedTest
    @MethodSource("withValue")
    void a_caller_is_refused_a_value_that_it_could_erase(New.Settings settings) {
        New.Page page = new New.Page(List.of(PLAIN, settings), 0);

        assertThatThrownBy(() -> readOnOld(NEW.encodeReply(New.Get.class, page)))
                .isInstanceOf(NotOwner.class);
        assertThatThrownBy(() -> readOnOld(NEW.encodeStoredReply(New.Get.class, page)))
                .isInstanceOf(NotOwner.class);
    }

    @Test
    void a_caller_ignores_what_is_empty_expendable_or_in_no_request() {
        Cbor reply = NEW.encodeReply(New.Get.class, new New.Page(List.of(PLAIN), 7));

        assertThat(readOnOld(reply)).isEqualTo(new Old.Page(List.of(new Old.Settings("ann", null, null))));
    }

    @Test
    void a_caller_ignores_a_component_that_its_release_has_dropped() {
        Object page = guard.unreadValues()
                .requireWholeReply(NEW, "a", New.Get.class, readOnNew(new Old.Settings("ann", "555", null)));

        assertThat(((New.Page) page).all()).extracting(New.Settings::name).containsExactly("ann");
    }

    @Test
    void a_reply_handler_waits_for_an_undeclared_removal_only_during_the_rollout() {
        Decoded reply = readOnNew(new Old.Settings("ann", null, "555"));
        assertThat(guard.unreadValues().findInReply(NEW, "a", reply)).isEmpty();

        guard.update(null, true);

        assertThat(guard.unreadValues().findInReply(NEW, "a", reply).map(UnreadComponent::name))
                .contains("pager");
    }

    @Test
    void marks_and_notes_do_not_slow_the_decoding_of_a_reply() {
        TypeCodec codec = TypeCodec.of(New.Settings.class);
        New.Settings settings = new New.Settings("", false, Optional.of(false), List.of(), List.of(), "hi");

        assertThat(codec.tryDecodePlain(codec.encodeReply(settings, true, false)))
                .isEqualTo(settings);
    }

    @Test
    void the_release_test_names_each_undeclared_component_that_a_caller_could_erase() {
        assertThat(findPartialReplies(OLD, NEW))
                .satisfiesExactly(
                        problem -> assertThat(problem).contains("previous release", "blocked of Settings"),
                        problem -> assertThat(problem).contains("previous release", "consent of Settings"),
                        problem -> assertThat(problem).contains("@Wire(expendable = \"optOut\")", "@Wire(\"optOut\")"),
                        problem -> assertThat(problem).contains("this release", "@Wire(dropped = \"pager\")"));
    }

    @Wire("Refund")
    static final class OldRefund extends Workflow<OldRefund, OldRefund.Plan> {
        record Plan(long cents) {}

        record Approve() implements Request<OldRefund, Void> {}

        OldRefund() {
            waitFor("approval", Approve.class);
        }
    }

    @Wire("Refund")
    static final class NewRefund extends Workflow<NewRefund, NewRefund.Plan> {
        record Plan(long cents, long fee) {}

        record Approve() implements Request<NewRefund, Void> {}

        NewRefund() {
            waitFor("approval", Approve.class);
        }
    }

    @Test
    void the_result_of_a_workflow_cannot_be_written_back() {
        TypeProtocol old = TestProtocols.of(EntityType.of(OldRefund.class, OldRefund::new));
        TypeProtocol next = TestProtocols.of(EntityType.of(NewRefund.class, NewRefund::new));
        Class<?> run = OldRefund.run(new OldRefund.Plan(0)).getClass();

        Decoded result = old.decodeReply(run, next.encodeReply(run, new NewRefund.Plan(5, 1)));

        assertThat(guard.unreadValues().requireWholeReply(old, "a", run, result))
                .isEqualTo(new OldRefund.Plan(5));
        assertThat(findPartialReplies(old, next)).isEmpty();
    }

    private static List<String> findPartialReplies(TypeProtocol previous, TypeProtocol next) {
        return RolloutCheck.findRolloutProblems(previous.schema().lines(), List.of(next), type -> false).stream()
                .filter(problem -> problem.contains("send that record back"))
                .toList();
    }

    private Object readOnOld(Cbor reply) {
        return guard.unreadValues().requireWholeReply(OLD, "a", Old.Get.class, OLD.decodeReply(Old.Get.class, reply));
    }

    private static Decoded readOnNew(Old.Settings settings) {
        return NEW.decodeReply(New.Get.class, OLD.encodeReply(Old.Get.class, new Old.Page(List.of(settings))));
    }
}
