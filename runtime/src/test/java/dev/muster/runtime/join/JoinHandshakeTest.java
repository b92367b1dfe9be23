package dev.muster.runtime.join;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.typesafe.config.ConfigFactory;
import dev.muster.membership.ContactPoint;
import dev.muster.membership.NodeId;
import dev.muster.persistence.provider.ServedStore;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A node shakes hands with itself, while the test decides when its store answers. */
@Tag("real-time")
@Tag("extended")
class JoinHandshakeTest {
    private static final Hello.Response HELLO = new Hello.Response(
            "demo",
            ProtocolExcerpt.of("hash", List.of()),
            256,
            Hello.JournalIdentity.NONE,
            Hello.VERSION,
            Hello.MarkerStatus.NONE,
            new DowningSettingValues(new TreeMap<>()));

    private final CompletableFuture<Boolean> storeAnswer = new CompletableFuture<>();
    private final AtomicInteger lookups = new AtomicInteger();
    private ActorSystem system;
    private JoinHandshake handshake;
    private NodeId self;

    private final class SlowStore implements ServedStore {
        @Override
        public CompletionStage<String> summarize() {
            return CompletableFuture.completedFuture("slow");
        }

        @Override
        public String marker() {
            return "17";
        }

        @Override
        public CompletionStage<Boolean> hasMarker(String marker) {
            lookups.incrementAndGet();
            return storeAnswer;
        }
    }

    @BeforeEach
    void start() {
        system = ActorSystem.create("demo", ConfigFactory.parseString("""
                pekko.actor.provider = remote
                pekko.remote.artery.canonical { hostname = "127.0.0.1", port = 0 }
                """).withFallback(ConfigFactory.load()));
        Address address = ((ExtendedActorSystem) system).provider().getDefaultAddress();
        self = new ContactPoint("127.0.0.1", address.getPort().orElseThrow()).anyRun();
        handshake = new JoinHandshake(system, HELLO, new SharedJournalVerifier(new SlowStore(), "share the store"));
    }

    @AfterEach
    void stop() {
        system.terminate();
    }

    @Test
    void accepts_a_response_that_arrives_after_the_resend_interval() {
        handshake.sendHello(self).toCompletableFuture().join();
        assertThat(handshake.hasAnyResponse()).isFalse();

        storeAnswer.complete(true);

        await().until(handshake::hasAnyResponse);
        assertThat(handshake.incompatibility()).isEmpty();
    }

    @Test
    void repeated_requests_share_one_lookup_in_the_store() {
        for (int i = 0; i < 3; i++) {
            handshake.sendHello(self).toCompletableFuture().join();
        }

        await().untilAsserted(() -> assertThat(lookups).hasValue(1));
    }
}
