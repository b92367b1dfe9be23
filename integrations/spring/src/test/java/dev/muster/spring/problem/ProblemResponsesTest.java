package dev.muster.spring.problem;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entities.foundation.request.UnkeyedAsk;
import dev.muster.runtime.web.ServerSentEvents;
import dev.muster.sharding.AskTimeout;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.Overloaded;
import dev.muster.sharding.Request;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.WriteFailed;
import dev.muster.spring.Entities;
import dev.muster.spring.EntityComponent;
import dev.muster.spring.IdempotentCall;
import dev.muster.spring.NodeCustomizer;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.bind.annotation.RestControllerAdvice;
import org.springframework.web.server.ResponseStatusException;

/** Runs the same application, with a real node, on each web stack. */
@Tag("slow")
@Tag("real-time")
class ProblemResponsesTest {
    @Nested
    class WithSpringMvc extends Contract {
        WithSpringMvc() {
            super("servlet");
        }
    }

    @Nested
    class WithWebFlux extends Contract {
        WithWebFlux() {
            super("reactive");
        }
    }

    @TestInstance(TestInstance.Lifecycle.PER_CLASS)
    abstract static class Contract {
        private final HttpClient client = HttpClient.newHttpClient();
        private final String webStack;
        private ConfigurableApplicationContext context;

        Contract(String webStack) {
            this.webStack = webStack;
        }

        @BeforeAll
        void start(@TempDir Path data) {
            context = new SpringApplicationBuilder(BoxOffice.class)
                    .run(
                            "--server.address=127.0.0.1",
                            "--spring.main.web-application-type=" + webStack,
                            "--muster.data=" + data);
        }

        @AfterAll
        void stop() {
            context.close();
        }

        @ParameterizedTest
        @ValueSource(strings = {"/await", "/join", "/get", "/async"})
        void a_rejection_is_a_conflict_with_its_reason(String path) throws Exception {
            HttpResponse<String> response = get(path);

            assertThat(response.statusCode()).isEqualTo(409);
            assertThat(response.headers().firstValue("Content-Type").orElseThrow())
                    .startsWith("application/problem+json");
            assertThat(response.body())
                    .isEqualTo("{\"type\":\"about:blank\",\"title\":\"Conflict\",\"status\":409,"
                            + "\"detail\":\"sold out\",\"outcome\":\"not-applied\"}");
        }

        @Test
        void a_rejection_has_its_code_and_the_status_that_the_api_gives_it() throws Exception {
            HttpResponse<String> response = get("/coded");

            assertThat(response.statusCode()).isEqualTo(404);
            assertThat(response.body()).contains("\"code\":\"no-show\"");
        }

        @Test
        void a_browser_is_told_to_retry_a_stream_that_fails_temporarily() throws Exception {
            HttpResponse<String> response = get("/events", "text/event-stream");

            assertThat(response.statusCode()).isEqualTo(200);
            assertThat(response.headers().firstValue("Content-Type").orElseThrow())
                    .startsWith("text/event-stream");
            assertThat(response.body()).contains("\"status\":503", "\nretry:");
        }

        @Test
        void an_overload_asks_for_a_retry() throws Exception {
            HttpResponse<String> response = get("/overloaded");

            assertThat(response.statusCode()).isEqualTo(503);
            assertThat(response.headers().firstValue("Retry-After")).hasValue("1");
        }

        @Test
        void an_exception_handler_of_the_application_takes_precedence() throws Exception {
            assertThat(get("/handled").body()).isEqualTo("handled by the application");
        }

        @Test
        void a_status_exception_of_the_application_takes_precedence_over_its_cause() throws Exception {
            assertThat(get("/translated").statusCode()).isEqualTo(404);
        }

        @ParameterizedTest
        @ValueSource(strings = {"/keyed/a", "/keyed/later", "/unused", "/ignoring"})
        void a_timeout_invites_a_retry_only_if_its_ask_had_a_key(String path) throws Exception {
            URI uri =
                    URI.create("http://127.0.0.1:" + context.getEnvironment().getProperty("local.server.port") + path);

            HttpResponse<String> response = client.send(
                    HttpRequest.newBuilder(uri)
                            .header("Idempotency-Key", "k")
                            .POST(HttpRequest.BodyPublishers.noBody())
                            .build(),
                    HttpResponse.BodyHandlers.ofString());

            assertThat(response.statusCode()).isEqualTo(504);
            assertThat(response.headers().firstValue("Muster-Key-Ignored").isEmpty())
                    .isEqualTo(path.startsWith("/keyed/"));
            assertThat(response.headers().firstValue("Muster-Key-Used").isPresent())
                    .isEqualTo(path.startsWith("/keyed/"));
        }

        private HttpResponse<String> get(String path) throws Exception {
            return get(path, "*/*");
        }

        private HttpResponse<String> get(String path, String accept) throws Exception {
            URI uri =
                    URI.create("http://127.0.0.1:" + context.getEnvironment().getProperty("local.server.port") + path);
            return client.send(
                    HttpRequest.newBuilder(uri).header("Accept", accept).build(), HttpResponse.BodyHandlers.ofString());
        }
    }

    @EnableAutoConfiguration
    @Import({Show.class, Ledger.class, Counter.class, Advice.class})
    static class BoxOffice {
        @Bean
        NodeCustomizer statuses() {
            return node ->
                    node.api(api -> api.expose(Show.class, Show.Book.class).rejectionStatus("no-show", 404));
        }

        @Bean
        NodeCustomizer patience() {
            return NodeCustomizer.entitySettings(
                    Show.class, settings -> settings.withAskTimeout(Duration.ofMinutes(2)));
        }
    }

    @EntityComponent
    public static final class Ledger extends DurableEntity<Ledger, Long> {
        public record Get() implements Request<Ledger, Long> {}

        Ledger() {
            super(0L);
            on(Get.class, get -> reply(state()));
        }
    }

    @EntityComponent
    public static final class Show extends DurableEntity<Show, Long> {
        public sealed interface Command<R> extends Request<Show, R> permits Book {}

        public record Book() implements Command<String> {}

        Show() {
            super(0L);
            on(Book.class, book -> reject("sold out"));
        }
    }

    @RestController
    static class Counter {
        private final EntityRef<Show> show;
        private final Entities<Ledger> ledgers;

        Counter(Entities<Show> shows, Entities<Ledger> ledgers) {
            this.ledgers = ledgers;
            show = shows.get("tonight");
        }

        @GetMapping("/await")
        String await() {
            return show.await(new Show.Book());
        }

        @GetMapping("/join")
        String join() {
            return async().toCompletableFuture().join();
        }

        @GetMapping("/get")
        String get() throws Exception {
            return async().toCompletableFuture().get();
        }

        @GetMapping("/async")
        CompletionStage<String> async() {
            return show.ask(new Show.Book()).thenApply(String::strip);
        }

        @GetMapping("/overloaded")
        String overloaded() {
            throw new Overloaded("1000 asks are waiting");
        }

        @PostMapping("/keyed/{id}")
        CompletionStage<String> keyed(@PathVariable("id") String id, IdempotentCall call) {
            Executor thread = id.equals("later") ? ForkJoinPool.commonPool() : Runnable::run;
            return CompletableFuture.supplyAsync(() -> call.once(ledgers.get(id)), thread)
                    .thenCompose(unused -> CompletableFuture.<String>failedStage(timeout(id)));
        }

        @PostMapping("/unused")
        CompletionStage<String> unused(IdempotentCall call) {
            return CompletableFuture.failedStage(timeout("a"));
        }

        @PostMapping("/ignoring")
        CompletionStage<String> ignoring(@RequestHeader("Idempotency-Key") String key) {
            AskTimeout failure = timeout(key);
            failure.addSuppressed(new UnkeyedAsk());
            return CompletableFuture.failedStage(failure);
        }

        private static AskTimeout timeout(String id) {
            return new AskTimeout(new AskTimeout.Circumstances(id, "Book", Duration.ZERO, "1", null, ""));
        }

        @GetMapping("/coded")
        String coded() {
            throw RequestRejected.withCode("no-show", "There is no such show.");
        }

        @GetMapping("/events")
        ServerSentEvents events() {
            throw new Overloaded("1000 asks are waiting");
        }

        @GetMapping("/handled")
        String handled() {
            throw new WriteFailed("the disk is full");
        }

        @GetMapping("/translated")
        String translated() {
            throw new ResponseStatusException(HttpStatus.NOT_FOUND, "no such show", new RequestRejected("unknown"));
        }
    }

    @RestControllerAdvice
    static class Advice {
        @ExceptionHandler(WriteFailed.class)
        ResponseEntity<String> writeFailed() {
            return ResponseEntity.status(507).body("handled by the application");
        }
    }
}
