package dev.muster.runtime.api;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.runtime.Node;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.Request;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class RetryAgeTest {
    static final class Tally extends DurableEntity<Tally, Integer> {
        record Add(int by) implements Request<Tally, Integer> {}

        Tally() {
            super(0);
            on(Add.class, add -> save(state() + add.by()).thenReply(total -> total));
        }
    }

    private static Optional<String> authenticateSlowly(Caller caller) {
        return new CompletableFuture<Optional<String>>()
                .completeOnTimeout(Optional.of("ann"), 4, TimeUnit.SECONDS)
                .join();
    }

    @Test
    void a_slow_hook_does_not_make_a_retry_seem_newer_than_the_discarded_keys(@TempDir Path data) throws Exception {
        try (Node node = Node.named("ages")
                .data(data)
                .entity(Tally.class, Tally::new)
                .api(0, api -> api.expose(Tally.class, Tally.Add.class).authenticate(RetryAgeTest::authenticateSlowly))
                .start()) {
            HttpClient client = HttpClient.newHttpClient();
            EntityRef<Tally> tally = node.entity(Tally.class, "t");
            tally.await(new Tally.Add(0));
            long startMillis = System.currentTimeMillis() - 210;
            for (int number = 0; number < 210; number++) {
                tally.once("muster-once:" + (startMillis + number) + ":x").await(new Tally.Add(1));
            }

            HttpResponse<String> retry = client.send(
                    HttpRequest.newBuilder(node.apiAddress().resolve("/entities/Tally/t/Add"))
                            .header("Content-Type", "application/json")
                            .header("Idempotency-Key", "muster-once:" + startMillis + ":x")
                            .header(
                                    "Idempotency-Age-Ms",
                                    Long.toString(System.currentTimeMillis() - startMillis + 3000))
                            .POST(HttpRequest.BodyPublishers.ofString("{\"by\":1}"))
                            .build(),
                    HttpResponse.BodyHandlers.ofString());

            assertThat(retry.body()).contains("key-expired");
        }
    }
}
