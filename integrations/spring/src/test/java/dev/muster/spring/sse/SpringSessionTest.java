package dev.muster.spring.sse;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.runtime.web.ServerSentEvents;
import jakarta.servlet.DispatcherType;
import jakarta.servlet.Filter;
import jakarta.servlet.http.HttpSession;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.SubmissionPublisher;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.web.servlet.FilterRegistrationBean;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.session.MapSessionRepository;
import org.springframework.session.Session;
import org.springframework.session.web.http.SessionRepositoryFilter;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** Streams in Spring MVC with Spring Session, which gives each request a copy of its session. */
@Timeout(180)
@Tag("real-time")
@Tag("extended")
class SpringSessionTest {
    private static final Map<String, Session> SESSIONS = new ConcurrentHashMap<>();
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    private static ConfigurableApplicationContext context;

    @BeforeAll
    static void start(@TempDir Path data) {
        context = new SpringApplicationBuilder(Application.class)
                .properties("server.address=127.0.0.1", "spring.main.web-application-type=servlet")
                .run("--muster.data=" + data);
    }

    @AfterAll
    static void stop() {
        context.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"/live", "/later"})
    void a_sign_out_ends_the_stream_and_the_session_stays_deleted(String path) throws Exception {
        String cookie = get("/in", "a=b")
                .headers()
                .firstValue("Set-Cookie")
                .orElseThrow()
                .split(";", -1)[0];
        try (Stream<String> lines =
                HTTP.send(request(path, cookie), BodyHandlers.ofLines()).body()) {
            Pages pages = context.getBean(Pages.class);
            await().until(pages.news::hasSubscribers);

            get("/out", cookie);

            assertThat(lines).contains("event: renew");
        }
        assertThat(SESSIONS).isEmpty();
    }

    private static HttpResponse<Void> get(String path, String cookie) throws IOException, InterruptedException {
        return HTTP.send(request(path, cookie), BodyHandlers.discarding());
    }

    private static HttpRequest request(String path, String cookie) {
        String port = context.getEnvironment().getProperty("local.server.port");
        return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
                .header("Cookie", cookie)
                .build();
    }

    @EnableAutoConfiguration
    @Import(Pages.class)
    static class Application {
        /** Registers the filter as Spring Boot does. */
        @Bean
        FilterRegistrationBean<Filter> sessions() {
            FilterRegistrationBean<Filter> registration =
                    new FilterRegistrationBean<>(new SessionRepositoryFilter<>(new MapSessionRepository(SESSIONS)));
            registration.setDispatcherTypes(
                    EnumSet.of(DispatcherType.REQUEST, DispatcherType.ASYNC, DispatcherType.ERROR));
            registration.setOrder(SessionRepositoryFilter.DEFAULT_ORDER);
            return registration;
        }
    }

    @RestController
    static class Pages {
        final SubmissionPublisher<String> news = new SubmissionPublisher<>();

        @GetMapping("/in")
        void signIn(HttpSession session) {
            session.setAttribute("user", "ann");
        }

        @GetMapping("/out")
        void signOut(HttpSession session) {
            session.invalidate();
        }

        @GetMapping("/live")
        ServerSentEvents live() {
            return ServerSentEvents.of(news).withAccessCheckEvery(Duration.ofMillis(100));
        }

        @GetMapping("/later")
        CompletionStage<ServerSentEvents> later() {
            return CompletableFuture.supplyAsync(this::live);
        }
    }
}
