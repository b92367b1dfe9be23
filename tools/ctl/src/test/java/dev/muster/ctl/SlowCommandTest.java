package dev.muster.ctl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.runtime.Node;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Request;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Tag("real-time")
class SlowCommandTest {
    static final class Index extends DurableEntity<Index, Map<Integer, Integer>> {
        record Find(int key) implements Request<Index, Integer> {}

        Index() {
            super(createEntries());
            on(Find.class, find -> reply(state().get(find.key())));
        }

        private static Map<Integer, Integer> createEntries() {
            Map<Integer, Integer> entries = new HashMap<>();
            IntStream.range(0, 100_000).forEach(key -> entries.put(key, key));
            return entries;
        }
    }

    @Test
    void names_the_setting_for_a_type_that_spends_its_time_on_copies(@TempDir Path data) {
        Shop.writeToken();
        AtomicBoolean isLoaded = new AtomicBoolean(true);
        try (Node node = Shop.serve(Node.named("shop").port(0).data(data).joinTimeout(Shop.PATIENCE))
                .entity(Index.class, Index::new)
                .start()) {
            CompletableFuture<Void> load = CompletableFuture.runAsync(() -> {
                while (isLoaded.get()) {
                    node.entity(Index.class, "a")
                            .ask(new Index.Find(1), Shop.PATIENCE)
                            .toCompletableFuture()
                            .join();
                }
            });

            try {
                await().atMost(Shop.PATIENCE)
                        .untilAsserted(() -> assertThat(
                                        CtlRun.at(node.webAddress(), "slow").out())
                                .contains("COPY-MS", "Index spends its time on copies", "withUncheckedState()"));
            } finally {
                isLoaded.set(false);
            }
            load.join();
        }
    }
}
