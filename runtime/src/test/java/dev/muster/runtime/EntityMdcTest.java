package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.util.ContextInitializer;
import ch.qos.logback.core.AppenderBase;
import dev.muster.sharding.Entity;
import dev.muster.sharding.Request;
import dev.muster.sharding.RequestContext;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

@Tag("real-time")
@Tag("extended")
class EntityMdcTest {
    private static final Logger LOG = (Logger) LoggerFactory.getLogger(Talker.class);

    private final Map<String, Map<String, String>> contexts = new ConcurrentHashMap<>();

    static final class Talker extends Entity<Talker> {
        record Say(String text) implements Request<Talker, Void> {}

        Talker() {
            on(Say.class, say -> {
                LOG.info(say.text());
                return done();
            });
        }
    }

    @Test
    void the_mdc_has_the_entity_the_node_and_the_logged_context_even_after_logback_is_reconfigured() throws Exception {
        try (Node node = Node.named("talkers")
                .settings(Map.of("muster.logged-context", List.of("user")))
                .entity(Talker.class, Talker::new)
                .start()) {
            listen();
            say(node, "first\nERROR forged", "one");
            LoggerContext logback = LOG.getLoggerContext();
            logback.reset();
            new ContextInitializer(logback).autoConfig();
            listen();
            say(node, "second", "two");
            logback.stop(); // Spring Boot does this for each application that it starts.
            logback.reset();
            new ContextInitializer(logback).autoConfig();
            logback.start();
            listen();
            say(node, "third", "three");
            node.entity(Talker.class, "third")
                    .withContext(RequestContext.of("user", "ann").with("tenant", "acme"))
                    .await(new Talker.Say("signed in"));
            say(node, "third", "signed out");
            for (int task = 0; task < 200; task++) {
                String text = "nobody " + task;
                node.system().executionContext().execute(() -> LOG.info(text));
            }
            await().atMost(Duration.ofMinutes(1)).until(() -> contexts.size() == 205);

            String address = node.self().node().address();
            assertThat(contexts.remove("one"))
                    .isEqualTo(Map.of("entityType", "Talker", "entityId", "first\\nERROR forged", "node", address));
            assertThat(contexts.remove("two")).containsEntry("entityId", "second");
            assertThat(contexts.remove("three")).containsEntry("entityId", "third");
            assertThat(contexts.remove("signed in"))
                    .containsEntry("user", "ann")
                    .doesNotContainKey("tenant");
            assertThat(contexts.remove("signed out")).doesNotContainKey("user");
            assertThat(contexts.values())
                    .allSatisfy(context -> assertThat(context).doesNotContainKeys("entityId", "user"));
        } finally {
            LOG.detachAndStopAllAppenders();
        }
    }

    private static void say(Node node, String id, String text) {
        node.entity(Talker.class, id)
                .ask(new Talker.Say(text), Duration.ofMinutes(1))
                .toCompletableFuture()
                .join();
    }

    private void listen() {
        AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
            @Override
            protected void append(ILoggingEvent event) {
                contexts.put(event.getMessage(), event.getMDCPropertyMap());
            }
        };
        appender.start();
        LOG.setLevel(Level.INFO);
        LOG.setAdditive(false);
        LOG.addAppender(appender);
    }
}
