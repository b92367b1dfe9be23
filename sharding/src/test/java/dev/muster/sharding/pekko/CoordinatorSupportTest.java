package dev.muster.sharding.pekko;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import com.typesafe.config.ConfigFactory;
import dev.muster.sharding.CapturedLog;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.List;
import org.apache.pekko.Version;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.testkit.javadsl.TestKit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("extended")
class CoordinatorSupportTest {
    @Test
    void the_pekko_of_the_build_lacks_nothing() {
        assertThat(Version.current()).isEqualTo(CoordinatorSupport.CHECKED_BY_BUILD);
        assertThat(CoordinatorSupport.findMissing(getClass().getClassLoader())).isEmpty();
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "an overridden method, shutdownShards, DDataShardCoordinator.shutdownShards",
        "an inherited method, regionTerminationInProgress, CoordinatorActor.regionTerminationInProgress",
        "a message of the worker, BeginHandOffAck, BeginHandOffAck",
        "a method of a message, entityId, AddShard.entityId",
        "a message class, Internal$ShardHomes, Internal$ShardHomes",
        "a new abstract method, shardStoreProps, implementation of shardStoreProp_",
        "a method read by reflection, guardian, ClusterSharding.guardian",
        "a message matched by name, RebalanceTick, RebalanceTick",
        "the name of an actor, replicator, \"replicator\""
    })
    void a_renamed_internal_is_reported(String kind, String renamed, String expected) {
        List<String> missing = CoordinatorSupport.findMissing(new RenamingLoader(renamed));

        assertThat(missing).as(kind).anyMatch(item -> item.contains(expected));
    }

    @Test
    void a_node_that_lacks_an_internal_warns_once_with_the_version_and_the_consequence() {
        CoordinatorSupport.Id id = new CoordinatorSupport.Id("1.99.0", List.of("Some.internal"));
        ActorSystem system = ActorSystem.create("muster", ConfigFactory.parseString("pekko.actor.provider = local"));
        try (CapturedLog log = new CapturedLog()) {
            assertThat(id.get(system).isAvailable()).isFalse();
            assertThat(id.get(system).isAvailable()).isFalse();

            assertThat(log.containing("Pekko 1.99.0")).singleElement().satisfies(warning -> {
                assertThat(warning.getLevel()).isEqualTo(Level.WARN);
                assertThat(warning.getFormattedMessage()).contains("about 20 s longer", "Some.internal");
            });
        } finally {
            TestKit.shutdownActorSystem(system);
        }
    }

    /** Loads Muster as it is, and a Pekko in whose sharding classes the last letter of one name is an underscore. */
    private static final class RenamingLoader extends ClassLoader {
        private static final String SHARDING = "org/apache/pekko/cluster/sharding/";

        private final String oldName;
        private final String newName;

        RenamingLoader(String oldName) {
            super(CoordinatorSupportTest.class.getClassLoader());
            this.oldName = oldName;
            this.newName = oldName.substring(0, oldName.length() - 1) + "_";
        }

        @Override
        protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            String file = name.replace('.', '/') + ".class";
            if (!file.startsWith(SHARDING) && !file.startsWith("dev/muster/")) {
                return super.loadClass(name, resolve);
            }
            Class<?> loaded = findLoadedClass(name);
            if (loaded != null) {
                return loaded;
            }
            byte[] bytes = read(file);
            if (bytes == null) {
                throw new ClassNotFoundException(name);
            }
            return defineClass(name, bytes, 0, bytes.length);
        }

        @Override
        public @Nullable InputStream getResourceAsStream(String file) {
            byte[] bytes = read(file);
            return bytes == null ? null : new ByteArrayInputStream(bytes);
        }

        private byte @Nullable [] read(String file) {
            boolean isRenamed = file.startsWith(SHARDING);
            if (isRenamed && file.contains(oldName)) {
                return null;
            }
            try (InputStream in = getParent().getResourceAsStream(isRenamed ? file.replace(newName, oldName) : file)) {
                if (in == null) {
                    return null;
                }
                String content = new String(in.readAllBytes(), ISO_8859_1);
                return (isRenamed ? content.replace(oldName, newName) : content).getBytes(ISO_8859_1);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
