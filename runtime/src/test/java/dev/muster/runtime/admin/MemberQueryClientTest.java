package dev.muster.runtime.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.typesafe.config.ConfigFactory;
import dev.muster.runtime.admin.MemberQueryClient.MissingMember;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.function.Function;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.PoisonPill;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.helpers.NOPLoggerFactory;

@Tag("real-time")
class MemberQueryClientTest {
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
    void a_member_that_cannot_change_log_levels_reports_the_reason() {
        MemberQueryClient queryClient =
                member(question -> List.of(LogLevels.setLevel(new NOPLoggerFactory(), "dev.muster", "debug")));

        await().atMost(Duration.ofMinutes(1))
                .untilAsserted(() -> assertThat(
                                queryClient.queryAll(AdminJson.newObject()).missing())
                        .extracting(MissingMember::reason)
                        .containsExactly("logs through org.slf4j.helpers.NOPLoggerFactory;"
                                + " Muster can change levels only with Logback"));
    }

    @Test
    @Tag("slow")
    void a_query_completes_even_if_the_querying_node_stops_before_the_reply() {
        MemberQueryClient queryClient = member(question -> List.of());
        kit.system()
                .classicSystem()
                .actorSelection("/system/" + AdminActor.NAME)
                .tell(PoisonPill.getInstance(), ActorRef.noSender());
        FutureTask<MemberQueryClient.QueryResult> report =
                new FutureTask<>(() -> queryClient.queryAll(AdminJson.newObject()));
        Thread asker = new Thread(report);
        asker.setDaemon(true);
        asker.start();
        await().atMost(Duration.ofMinutes(1)).until(() -> report.isDone() || asker.getState() == Thread.State.WAITING);

        kit.shutdownTestKit();

        assertThat(report).succeedsWithin(Duration.ofMinutes(1));
    }

    @Test
    void rows_that_do_not_fit_into_a_frame_are_counted_as_omitted() {
        JsonNode answer = AdminActor.buildReply(Collections.nCopies(1000, new Line("ä".repeat(500))));

        assertThat(AdminJson.toBytes(answer).length)
                .isBetween(AdminActor.MAX_REPLY_BYTES - 2000, AdminActor.MAX_REPLY_BYTES + 100);
        assertThat(answer.path("rows").size() + answer.path("omitted").asInt()).isEqualTo(1000);
    }

    private MemberQueryClient member(Function<JsonNode, List<? extends Record>> answers) {
        kit = ActorTestKit.create(ConfigFactory.parseString("""
                pekko.actor.provider = cluster
                pekko.remote.artery.canonical { hostname = 127.0.0.1, port = 0 }"""));
        ((ExtendedActorSystem) kit.system().classicSystem())
                .systemActorOf(AdminActor.props(answers.andThen(CompletableFuture::completedFuture)), AdminActor.NAME);
        return new MemberQueryClient(kit.system());
    }
}
