package dev.muster.runtime.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.typesafe.config.ConfigFactory;
import dev.muster.runtime.admin.Survey.Missing;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.PoisonPill;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.helpers.NOPLoggerFactory;

class SurveyTest {
    private ActorTestKit kit;

    record Line(String text) {}

    @AfterEach
    void stop() {
        if (kit != null) {
            kit.shutdownTestKit();
        }
    }

    @Test
    @Tag("slow")
    void a_member_of_an_earlier_release_is_named_and_sent_nothing() {
        AtomicInteger questions = new AtomicInteger();
        Survey survey = member("other", question -> List.of(new Line("number " + questions.incrementAndGet())));

        Survey.Report report = survey.ofAll(AdminJson.object());

        assertThat(report.missing())
                .extracting(Missing::reason)
                .containsExactly("runs an earlier release of Muster, and was not asked");
        assertThat(questions).hasValue(0);
    }

    @Test
    void a_member_that_cannot_change_levels_says_why() {
        Survey survey = member(
                AdminRoutes.ROLE, question -> List.of(LogLevels.set(new NOPLoggerFactory(), "dev.muster", "debug")));

        await().atMost(Duration.ofMinutes(1))
                .untilAsserted(() -> assertThat(survey.ofAll(AdminJson.object()).missing())
                        .extracting(Missing::reason)
                        .containsExactly("logs through org.slf4j.helpers.NOPLoggerFactory;"
                                + " Muster can change levels only with Logback"));
    }

    @Test
    void a_question_ends_also_if_its_node_stops_before_the_answer() {
        Survey survey = member(AdminRoutes.ROLE, question -> List.of());
        kit.system()
                .classicSystem()
                .actorSelection("/system/" + AdminActor.NAME)
                .tell(PoisonPill.getInstance(), ActorRef.noSender());
        FutureTask<Survey.Report> report = new FutureTask<>(() -> survey.ofAll(AdminJson.object()));
        Thread asker = new Thread(report);
        asker.setDaemon(true);
        asker.start();
        await().atMost(Duration.ofMinutes(1)).until(() -> report.isDone() || asker.getState() == Thread.State.WAITING);

        kit.shutdownTestKit();

        assertThat(report).succeedsWithin(Duration.ofMinutes(1));
    }

    @Test
    void rows_that_do_not_fit_a_frame_are_counted() {
        JsonNode answer = AdminActor.fitted(Collections.nCopies(1000, new Line("ä".repeat(500))));

        assertThat(AdminJson.bytes(answer).length).isBetween(AdminActor.MOST_BYTES - 2000, AdminActor.MOST_BYTES + 100);
        assertThat(answer.path("rows").size() + answer.path("omitted").asInt()).isEqualTo(1000);
    }

    private Survey member(String role, Function<JsonNode, List<? extends Record>> answers) {
        kit = ActorTestKit.create(ConfigFactory.parseString("""
                pekko.actor.provider = cluster
                pekko.remote.artery.canonical { hostname = 127.0.0.1, port = 0 }
                pekko.cluster.roles = ["%s"]""".formatted(role)));
        ((ExtendedActorSystem) kit.system().classicSystem()).systemActorOf(AdminActor.props(answers), AdminActor.NAME);
        return new Survey(kit.system());
    }
}
