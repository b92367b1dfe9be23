package dev.muster.entities.foundation.threads;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.sharding.CapturedLog;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class BlockingLogTest {
    private record SlowEntity(String entityType, String entityId) implements RunningEntity {
        @Override
        public String label() {
            return entityType + " [" + entityId + "]";
        }

        @Override
        public @Nullable Class<?> currentRequest() {
            return null;
        }
    }

    private static String warningAbout(RunningEntity entity) throws InterruptedException {
        Thread thread = new Thread(() -> {
            ThreadProgress progress = new ThreadProgress(null, 0);
            progress.bindToCurrentThread();
            ThreadProgress.beginInput(entity);
            new BlockingLog().logBlockedHandler(progress);
        });
        try (CapturedLog log = new CapturedLog()) {
            thread.start();
            thread.join();
            return log.containing(entity.label()).get(0).getFormattedMessage();
        }
    }

    @Test
    void a_slow_built_in_entity_is_reported_as_an_overloaded_node() throws InterruptedException {
        assertThat(warningAbout(new SlowEntity("muster-consumer", "slow")))
                .startsWith("The node is overloaded")
                .doesNotContain("pipeBlocking");
    }

    @Test
    void the_advice_for_a_slow_entity_of_the_application_is_to_move_its_blocking_work() throws InterruptedException {
        assertThat(warningAbout(new SlowEntity("Account", "slow"))).contains("pipeBlocking");
    }
}
