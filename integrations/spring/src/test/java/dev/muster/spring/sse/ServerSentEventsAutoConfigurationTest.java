package dev.muster.spring.sse;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.springframework.test.web.servlet.request.MockMvcRequestBuilders.get;

import dev.muster.runtime.web.ServerSentEvents;
import java.util.concurrent.SubmissionPublisher;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.mock.web.MockHttpServletResponse;
import org.springframework.test.web.servlet.setup.MockMvcBuilders;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

@Tag("real-time")
@Tag("extended")
class ServerSentEventsAutoConfigurationTest {
    private final WebApplicationContextRunner runner = new WebApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(ServerSentEventsAutoConfiguration.class));

    @Test
    void a_keep_alive_of_zero_fails_startup() {
        runner.withPropertyValues("spring.muster.sse.keep-alive=0")
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasMessageContaining("spring.muster.sse.keep-alive must be at least 1 ms"));
    }

    @Test
    void mock_mvc_receives_the_events() {
        runner.run(context -> {
            News news = new News();
            MockHttpServletResponse response = MockMvcBuilders.standaloneSetup(news)
                    .setCustomReturnValueHandlers(context.getBean(ServletEventsHandler.class))
                    .build()
                    .perform(get("/news"))
                    .andReturn()
                    .getResponse();

            await().until(news.headlines::hasSubscribers);
            news.headlines.submit("kickoff");

            await().untilAsserted(
                            () -> assertThat(response.getContentAsString()).contains("data: \"kickoff\""));
        });
    }

    @RestController
    static class News {
        final SubmissionPublisher<String> headlines = new SubmissionPublisher<>();

        @GetMapping("/news")
        ServerSentEvents news() {
            return ServerSentEvents.of(headlines).withPublicAccess();
        }
    }

    @Test
    void a_time_without_a_unit_is_refused() {
        runner.withPropertyValues("spring.muster.sse.stall-timeout=120")
                .run(context -> assertThat(context).getFailure().rootCause().hasMessageContaining("with its unit"));
    }
}
