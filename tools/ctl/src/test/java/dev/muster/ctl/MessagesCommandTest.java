package dev.muster.ctl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.fasterxml.jackson.databind.JsonNode;
import dev.muster.runtime.Node;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.Workflow;
import java.nio.file.Path;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Runs {@code ctl messages} against two nodes in this process. Each test uses its own entity ids. */
@Tag("extended")
@Tag("real-time")
class MessagesCommandTest {
    private static final String POISON = "secret-poison";
    private static final String UNREADABLE = "secret-unreadable";
    /** The ids whose handlers or requests fail. */
    private static final Set<String> BROKEN = ConcurrentHashMap.newKeySet();

    private static final Set<String> PASSIVATED = ConcurrentHashMap.newKeySet();

    private static Node first;
    private static Node second;

    public record Lines(List<String> lines) {
        Lines plus(String line) {
            return new Lines(Stream.concat(lines.stream(), Stream.of(line)).toList());
        }
    }

    public static final class Receiver extends DurableEntity<Receiver, Lines> {
        public record Take(String text) implements Request<Receiver, Void> {
            public Take {
                if (text.equals(UNREADABLE) && BROKEN.contains(UNREADABLE)) {
                    throw new IllegalArgumentException(text);
                }
            }
        }

        public record Read() implements Request<Receiver, Lines> {}

        public record Pass(String to) implements Request<Receiver, Void> {}

        public Receiver() {
            super(new Lines(List.of()));
            on(
                    Pass.class,
                    pass -> save(state())
                            .thenSend(entity(Receiver.class, pass.to()), new Take(POISON))
                            .thenDone());
            on(Read.class, read -> reply(state()));
            on(Take.class, take -> {
                if (take.text().startsWith("secret")) {
                    throw new IllegalStateException("out of order");
                }
                return save(state().plus(take.text())).thenDone();
            });
        }
    }

    public static final class Sender extends EventSourcedEntity<Sender, Lines, Sender.Noted> {
        public record Noted(String line) {}

        public record Send(String to, String text) implements Request<Sender, Void> {}

        public record Remind() implements Request<Sender, Void> {}

        public record Repeat() implements Request<Sender, Void> {}

        public record Ring() implements Request<Sender, Void> {}

        public record Close() implements Request<Sender, Void> {}

        public record ReadLog() implements Request<Sender, Lines> {}

        public Sender() {
            super(new Lines(List.of()));
            on(ReadLog.class, read -> reply(state()));
            on(Close.class, close -> forget().thenDone());
            on(
                    Send.class,
                    send -> persist()
                            .thenSend(entity(Receiver.class, send.to()), new Receiver.Take(send.text()))
                            .thenDone());
            on(
                    Remind.class,
                    remind ->
                            persist().remind("bell", Duration.ZERO, new Ring()).thenDone());
            on(
                    Repeat.class,
                    repeat -> persist()
                            .remindEvery("bell", "* * * * *", ZoneOffset.UTC, new Ring())
                            .thenDone());
            on(Ring.class, ring -> {
                failIfBroken();
                return persist(new Noted("rang")).thenDone();
            });
            onReply(Receiver.Take.class, (take, none) -> {
                failIfBroken();
                return done();
            });
            onRejected(Receiver.Take.class, (take, reason) -> {
                failIfBroken();
                return id().equals("erasing")
                        ? forget().thenDone()
                        : persist(new Noted(reason)).thenDone();
            });
        }

        private void failIfBroken() {
            if (BROKEN.contains(id())) {
                throw new IllegalStateException("broken handler");
            }
        }

        @Override
        protected void onPassivate() {
            PASSIVATED.add(id());
        }

        @Override
        protected Lines apply(Lines before, Noted noted) {
            return before.plus(noted.line());
        }
    }

    public static final class Trip extends Workflow<Trip, Lines> {
        public Trip() {
            step("book", plan -> ask(Receiver.class, id(), new Receiver.Take(POISON)));
        }
    }

    @BeforeAll
    static void start(@TempDir Path data) {
        Shop.writeToken();
        first = configure(data).start();
        second = configure(data).seeds(first.self().node().address()).start();
    }

    private static Node.Builder configure(Path data) {
        EntitySettings patient = EntitySettings.defaults().withAskTimeout(Shop.PATIENCE);
        return Node.named("post")
                .port(0)
                .data(data)
                .web(0)
                .shards(8)
                .joinTimeout(Shop.PATIENCE)
                .settings(Map.of("muster.web-token-file", Shop.TOKEN.toString()))
                .entity(Sender.class, Sender::new, patient.withPassivateAfter(Duration.ofSeconds(1)))
                .entity(Receiver.class, Receiver::new, patient)
                .entity(Trip.class, Trip::new, patient);
    }

    @AfterAll
    static void stop() {
        Stream.of(second, first).filter(node -> node != null).forEach(Node::close);
    }

    @Test
    @Tag("slow")
    void status_counts_a_message_once_it_is_a_minute_old() {
        send("counted", POISON);

        CtlRun status = await().atMost(Shop.PATIENCE)
                .pollInterval(Duration.ofSeconds(1))
                .until(() -> ctl("status"), run -> run.out().contains("overdue; run: muster ctl messages"));

        assertThat(status.out()).contains("NEEDS ATTENTION").doesNotContain("counted");
        assertThat(ctl("status", "--json").json().path("needsAttention").asBoolean())
                .isTrue();
    }

    @Test
    void lists_a_failing_message_through_either_node_without_its_payload() {
        send("listed", POISON, "next");
        eventually(
                () -> rowsOf("listed"),
                rows -> rows.size() == 1 && rows.get(0).path("queuedBehind").asInt() == 1);

        for (Node node : List.of(first, second)) {
            CtlRun run = CtlRun.at(node.webAddress(), "messages", "Sender", "--older-than", "0s");

            assertThat(run.code()).isEqualTo(1);
            assertThat(run.out())
                    .containsPattern("Sender +listed +\\d+ +Receiver \\[listed] +\\S*Take")
                    .doesNotContain("secret");
        }
        assertThat(ctl("messages", "Trip", "--older-than", "0s").out()).doesNotContain("listed");
        assertThat(ctl("messages", "--older-than", "1h"))
                .isEqualTo(new CtlRun(0, "no message or reminder is overdue" + System.lineSeparator(), ""));
    }

    @Test
    void a_discarded_message_is_rejected_once_and_the_next_one_is_delivered() {
        send("discarded", POISON, "next");
        String key = keyOf("discarded");

        CtlRun run = repair("discard", "Sender", "discarded", key);

        assertThat(run.out()).as(run.toString()).contains("onRejected", "may already have handled it");
        eventually(() -> received("discarded"), List.of("next")::equals);
        assertThat(repair("discard", "Sender", "discarded", key).code()).isEqualTo(1);
        assertThat(noted("discarded")).containsExactly("discarded by an operator");
        assertThat(rowsOf("discarded")).isEmpty();
    }

    @Test
    void a_discard_whose_handler_throws_changes_nothing_until_it_is_forced() {
        BROKEN.add("throwing");
        send("throwing", POISON);
        String key = keyOf("throwing");

        CtlRun refused = repair("discard", "Sender", "throwing", key);

        assertThat(refused.code()).isEqualTo(1);
        assertThat(refused.err()).contains("broken handler", "--force");
        assertThat(repair("discard", "Sender", "throwing", key, "--force").out())
                .contains("no handler ran");
        assertThat(rowsOf("throwing")).isEmpty();
    }

    @Test
    void a_message_that_cannot_be_decoded_is_discarded_only_by_force() {
        send("unreadable", UNREADABLE);
        String key = keyOf("unreadable");
        BROKEN.add(UNREADABLE);

        CtlRun refused = repair("discard", "Sender", "unreadable", key);

        assertThat(refused.err()).contains("cannot be decoded", "--force").doesNotContain("secret");
        assertThat(repair("discard", "Sender", "unreadable", key, "--force").code())
                .isZero();
    }

    @Test
    void discarding_a_message_that_was_answered_does_not_reject_it() {
        BROKEN.add("answered");
        send("answered", "fine");
        eventually(
                () -> rowsOf("answered"),
                rows -> rows.size() == 1 && rows.get(0).path("answered").asBoolean());

        CtlRun run = repair("discard", "Sender", "answered", keyOf("answered"));

        assertThat(run.out()).as(run.toString()).contains("the receiver had answered it");
        assertThat(noted("answered")).isEmpty();
        assertThat(received("answered")).containsExactly("fine");
    }

    @Test
    @Tag("slow")
    void a_retry_ends_the_backoff_of_a_message() {
        send("retried", POISON);
        String key = keyOf("retried");

        // The backoff alone would take more than 10 minutes to allow this many attempts.
        eventually(
                () -> {
                    repair("retry", "Sender", "retried", key);
                    return rowsOf("retried").get(0).path("attempts").asInt();
                },
                attempts -> attempts >= 25);
    }

    @Test
    void the_reminder_of_a_passivated_entity_is_listed_and_can_be_retried() {
        BROKEN.add("asleep");
        first.entity(Sender.class, "asleep").await(new Sender.Remind());
        keyOf("asleep");
        eventually(() -> PASSIVATED.contains("asleep"), Boolean::booleanValue);
        JsonNode row = rowsOf("asleep").get(0);
        BROKEN.remove("asleep");

        CtlRun run = repair("retry", "Sender", "asleep", row.path("key").asText());

        assertThat(row.path("lastFailure").asText()).contains("broken handler");
        assertThat(run.code()).as(run.toString()).isZero();
        await().atMost(Duration.ofSeconds(15)).until(() -> noted("asleep"), List.of("rang")::equals);
        assertThat(rowsOf("asleep")).isEmpty();
    }

    @Test
    void a_discard_is_logged_as_one_line() {
        String id = "two\nlines";
        BROKEN.add(id);
        first.entity(Sender.class, id).await(new Sender.Remind());
        Logger logger = (Logger) LoggerFactory.getLogger("dev.muster.entities.outbox.RepairCommand");
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        logger.addAppender(log);

        CtlRun run = repair("discard", "Sender", id, keyOf(id), "--json");
        logger.detachAppender(log);

        assertThat(run.json().path("result").asText()).contains("will not fire again");
        assertThat(log.list)
                .singleElement()
                .satisfies(event -> assertThat(event.getFormattedMessage())
                        .contains("An operator discarded the reminder [bell@")
                        .doesNotContain("\n"));
    }

    @Test
    @Tag("slow")
    void a_discard_skips_one_occurrence_of_a_repeating_reminder_and_force_ends_it() {
        List<String> ids = List.of("skipped", "ended");
        BROKEN.addAll(ids);
        ids.forEach(id -> first.entity(Sender.class, id).await(new Sender.Repeat()));
        String key = keyOf("skipped");

        assertThat(repair("discard", "Sender", "skipped", key).out()).contains("fires again");
        assertThat(repair("discard", "Sender", "ended", keyOf("ended"), "--force")
                        .out())
                .contains("will not fire again");

        assertThat(keyOf("skipped")).isNotEqualTo(key);
        assertThat(repair("discard", "Sender", "skipped", key).code()).isEqualTo(1);
        assertThat(rowsOf("ended")).isEmpty();
    }

    @Test
    void the_message_of_an_erased_entity_can_be_discarded_without_a_handler() {
        send("closing", POISON);
        String key = keyOf("closing");
        first.entity(Sender.class, "closing").await(new Sender.Close());
        eventually(() -> rowsOf("closing"), rows -> !rows.isEmpty());

        assertThat(repair("discard", "Sender", "closing", key).code()).isZero();

        assertThat(ctl("entity", "Sender", "closing").err()).contains("nothing is stored");
        assertThat(rowsOf("closing")).isEmpty();
    }

    @Test
    void a_rejection_handler_that_erases_the_entity_leaves_its_other_messages() {
        send("erasing", POISON, POISON);

        assertThat(repair("discard", "Sender", "erasing", keyOf("erasing")).code())
                .isZero();
        assertThat(ctl("entity", "Sender", "erasing").err()).contains("nothing is stored");
        assertThat(repair("discard", "Sender", "erasing", keyOf("erasing", "message"))
                        .code())
                .isZero();

        assertThat(ctl("entity", "Sender", "erasing").err()).contains("nothing is stored");
        assertThat(rowsOf("erasing")).isEmpty();
    }

    @Test
    void a_durable_entity_without_handlers_can_discard_a_message() {
        first.entity(Receiver.class, "durable").await(new Receiver.Pass("other"));

        CtlRun run = repair("discard", "Receiver", "durable", keyOf("durable"));

        assertThat(run.out()).as(run.toString()).contains("no onRejected handler");
        assertThat(rowsOf("durable")).isEmpty();
    }

    @Test
    void the_message_of_a_workflow_is_not_discarded() {
        first.entity(Trip.class, "trip").await(Workflow.start(new Lines(List.of())));

        CtlRun run = repair("discard", "Trip", "trip", keyOf("trip", "message"), "--force");

        assertThat(run.code()).isEqualTo(1);
        assertThat(run.err()).contains("muster ctl workflows skip");
    }

    @Test
    void every_command_needs_the_token() {
        Map<String, String> noToken = Map.of("MUSTERCTL_URL", first.webAddress().toString());

        assertThat(Stream.of("messages", "messages retry Sender a 1", "messages discard Sender a 1"))
                .allSatisfy(command -> assertThat(
                                CtlRun.in(noToken, command.split(" ")).code())
                        .isEqualTo(4));
    }

    private static void send(String id, String... texts) {
        for (String text : texts) {
            first.entity(Sender.class, id).await(new Sender.Send(id, text));
        }
    }

    private static List<String> noted(String id) {
        return first.entity(Sender.class, id).await(new Sender.ReadLog()).lines();
    }

    private static List<String> received(String id) {
        return first.entity(Receiver.class, id).await(new Receiver.Read()).lines();
    }

    private static CtlRun ctl(String... arguments) {
        return CtlRun.at(second.webAddress(), arguments);
    }

    /** Repeats a command that a busy machine has kept the entity from starting. */
    private static CtlRun repair(String... arguments) {
        String[] command =
                Stream.concat(Stream.of("messages"), Stream.of(arguments)).toArray(String[]::new);
        return eventually(() -> ctl(command), run -> !run.err().contains("try again"));
    }

    private static List<JsonNode> rowsOf(String id) {
        return ctl("messages", "--older-than", "0s", "--json")
                .json()
                .path("rows")
                .valueStream()
                .filter(row -> row.path("id").asText().equals(id))
                .toList();
    }

    private static String keyOf(String id) {
        return keyOf(id, "");
    }

    private static String keyOf(String id, String kind) {
        return eventually(
                        () -> rowsOf(id).stream()
                                .filter(row -> row.path("kind").asText().contains(kind))
                                .toList(),
                        rows -> !rows.isEmpty())
                .get(0)
                .path("key")
                .asText();
    }

    private static <T> T eventually(Callable<T> value, Predicate<T> condition) {
        return await().pollDelay(Duration.ZERO).atMost(Shop.PATIENCE).until(value, condition);
    }
}
