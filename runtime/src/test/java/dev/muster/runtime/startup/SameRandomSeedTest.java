package dev.muster.runtime.startup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entities.foundation.threads.Platform;
import dev.muster.runtime.Node;
import dev.muster.runtime.startup.Shop.Till;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.util.concurrent.ThreadLocalRandom;
import org.apache.pekko.cluster.typed.Cluster;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Draws ids with the same state of {@link ThreadLocalRandom}, as two JVMs can have if they start together. */
@Tag("real-time")
@Tag("extended")
class SameRandomSeedTest {
    @TempDir
    private Path data;

    @Test
    void nodes_with_the_same_random_seed_get_different_uids() throws ReflectiveOperationException {
        long seed = ThreadLocalRandom.current().nextLong();
        setSeed(seed);
        long firstValue = ThreadLocalRandom.current().nextLong();
        setSeed(seed);
        assertThat(ThreadLocalRandom.current().nextLong()).as("the seed is set").isEqualTo(firstValue);
        uidOfNode("warm-up", seed); // A library may draw a value when it is loaded.

        assertThat(uidOfNode("first", seed)).isNotEqualTo(uidOfNode("second", seed));
    }

    @Test
    void the_ids_of_writes_and_topics_do_not_follow_the_seed() throws ReflectiveOperationException {
        long seed = ThreadLocalRandom.current().nextLong();
        setSeed(seed);
        long first = Platform.Real.INSTANCE.random().nextLong();
        setSeed(seed);

        assertThat(Platform.Real.INSTANCE.random().nextLong()).isNotEqualTo(first);
    }

    private long uidOfNode(String name, long seed) throws ReflectiveOperationException {
        Node.Builder builder =
                Node.named(name).data(data.resolve(name)).shards(2).entity(Till.class, Till::new);
        setSeed(seed);
        try (Node node = builder.start()) {
            return Cluster.get(node.system()).selfMember().uniqueAddress().longUid();
        }
    }

    /** Uses {@code Unsafe}, because the seed is a field of {@link Thread}, which is closed to reflection. */
    private static void setSeed(long seed) throws ReflectiveOperationException {
        Class<?> type = Class.forName("sun.misc.Unsafe");
        Field instance = type.getDeclaredField("theUnsafe");
        instance.setAccessible(true);
        Object unsafe = instance.get(null);
        Object offset = type.getMethod("objectFieldOffset", Field.class)
                .invoke(unsafe, Thread.class.getDeclaredField("threadLocalRandomSeed"));
        type.getMethod("putLong", Object.class, long.class, long.class)
                .invoke(unsafe, Thread.currentThread(), offset, seed);
    }
}
