package dev.muster.runtime.api;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.runtime.Node;
import dev.muster.runtime.Profile;
import dev.muster.sharding.Entity;
import dev.muster.sharding.Request;
import dev.muster.sharding.Wire;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the requests that a node forwards in a legacy version. OutsideTransfersIT tests them during a rollout. */
@Tag("real-time")
@Tag("extended")
class LegacyRequestsTest {
    public static final class Till extends Entity<Till> {
        @Wire(version = 2)
        public record Quote(long cents) implements Request<Till, Long> {}

        @Wire("Quote")
        public record FirstQuote(long euros) {}

        public Till() {
            upcastRequest(FirstQuote.class, Quote.class, first -> new Quote(100 * first.euros()));
            on(Quote.class, quote -> reply(quote.cents()));
        }
    }

    @Test
    @Timeout(180)
    void the_owner_upcasts_a_legacy_request_that_is_asked_or_watched(@TempDir Path data) throws Exception {
        try (Node node = Node.named("legacy")
                .port(0)
                .profile(Profile.LOCAL)
                .data(data)
                .entity(Till.class, Till::new)
                .api(0, api -> api.exposeQueries(Till.class, Till.Quote.class))
                .start()) {
            HttpClient http = HttpClient.newHttpClient();
            URI quote = node.apiAddress().resolve("/entities/Till/a/Quote");
            HttpRequest ask = HttpRequest.newBuilder(quote)
                    .header("Content-Type", "application/json")
                    .header("Muster-Timeout-Ms", "60000")
                    .POST(HttpRequest.BodyPublishers.ofString("{\"euros\":2}"))
                    .build();
            HttpRequest watch = HttpRequest.newBuilder(URI.create(quote + "/watch?request=%7B%22euros%22:3%7D"))
                    .build();

            assertThat(http.send(ask, HttpResponse.BodyHandlers.ofString()).body())
                    .isEqualTo("200");
            try (Stream<String> lines =
                    http.send(watch, HttpResponse.BodyHandlers.ofLines()).body()) {
                assertThat(lines.filter(line -> line.startsWith("data:")).findFirst())
                        .contains("data: 300");
            }
        }
    }
}
