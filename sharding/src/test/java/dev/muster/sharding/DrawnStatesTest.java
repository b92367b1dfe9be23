package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.build.Seeds;
import dev.muster.entityapi.codec.DrawnState;
import java.lang.reflect.Constructor;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.platform.commons.support.ReflectionSupport;

/**
 * Sends the same requests to two entities with a {@link DrawnState}, and restarts one of them after each request. To
 * replay a seed, pass {@code -Dmuster.firstSeed=N -Dmuster.seeds=1}.
 */
@Tag("extended")
class DrawnStatesTest {
    private static final int REQUESTS = 20;
    private static final Duration PASSIVATE_AFTER = Duration.ofSeconds(2);
    private static final List<String> ENDINGS =
            List.of("write", "write", "write", "write", "write", "write", "reply", "reply", "reject", "throw");

    @TempDir
    private Path folder;

    private int acceptedWrites;
    private int refusedWrites;
    private int activations;

    @Test
    void a_restart_changes_no_reply() throws Exception {
        int first = Integer.getInteger("muster.firstSeed", 0);
        int count = Integer.getInteger("muster.seeds", Seeds.share(1000, 30));
        List<DrawnState> states =
                IntStream.range(first, first + count).mapToObj(DrawnState::new).toList();
        List<String> arguments = new ArrayList<>(List.of("-proc:none"));
        for (DrawnState state : states) {
            arguments.add(Files.writeString(folder.resolve(state.name() + ".java"), state.source())
                    .toString());
        }
        assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments.toArray(String[]::new)))
                .isZero();

        List<String> faults = new ArrayList<>();
        try (URLClassLoader loader = new URLClassLoader(
                new URL[] {folder.toUri().toURL()}, getClass().getClassLoader())) {
            for (DrawnState state : states) {
                try {
                    play(loader.loadClass(state.name()), state.seed());
                } catch (AssertionError | RuntimeException fault) {
                    faults.add("seed " + state.seed() + ": " + fault + "\n" + state.source());
                }
            }
        }

        System.out.println(acceptedWrites + " writes were accepted, and " + refusedWrites + " refused");
        assertThat(faults).isEmpty();
        assertThat(acceptedWrites).isGreaterThan(refusedWrites);
        assertThat(activations).isBetween(count * REQUESTS, 2 * count * REQUESTS);
    }

    @SuppressWarnings("unchecked") // The classes are compiled at run time.
    private <E extends Entity<E>> void play(Class<?> type, int seed) throws Exception {
        SplittableRandom random = new SplittableRandom(seed);
        Class<E> entity = (Class<E>) type;
        Constructor<?> change =
                type.getClassLoader().loadClass(type.getName() + "$Change").getConstructors()[0];
        EntitySettings settings = EntitySettings.defaults().withSnapshotEvery(random.nextInt(1, 4));
        try (ClusterKit running = open(entity, settings, seed);
                ClusterKit restarted = open(entity, settings.withPassivateAfter(PASSIVATE_AFTER), seed)) {
            String history = "";
            for (int step = 0; step < REQUESTS; step++) {
                String ending = ENDINGS.get(random.nextInt(ENDINGS.size()));
                Request<E, String> request = (Request<E, String>) change.newInstance(random.nextLong(), ending);
                String key = random.nextInt(4) == 0 ? "key " + step : "";

                String expected = ask(running.entity(entity, "a"), key, request);
                history += "\n" + ending + " " + key + ": " + expected;
                assertThat(ask(restarted.entity(entity, "a"), key, request))
                        .as("%s", history)
                        .isEqualTo(expected);

                acceptedWrites += ending.equals("write") && expected.startsWith("[") ? 1 : 0;
                refusedWrites += ending.equals("write") && !expected.startsWith("[") ? 1 : 0;
                restarted.advance(PASSIVATE_AFTER.multipliedBy(3));
                running.advance(PASSIVATE_AFTER.multipliedBy(3));
            }
        }
    }

    private <E extends Entity<E>> ClusterKit open(Class<E> entity, EntitySettings settings, int seed) {
        return ClusterKit.of(
                ClusterKit.application()
                        .entity(
                                entity,
                                () -> {
                                    activations++;
                                    return ReflectionSupport.newInstance(entity);
                                },
                                settings.withRestartBackoff(Duration.ofMillis(100), Duration.ofSeconds(1))),
                seed);
    }

    private static <E extends Entity<E>> String ask(EntityRef<E> entity, String key, Request<E, String> request) {
        try {
            return key.isEmpty() ? entity.await(request) : entity.once(key).await(request);
        } catch (UnserializableMessage refused) {
            return "refused";
        } catch (EntityException failure) {
            return String.valueOf(failure.getMessage());
        }
    }
}
