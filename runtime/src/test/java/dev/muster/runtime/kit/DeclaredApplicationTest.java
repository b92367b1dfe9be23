package dev.muster.runtime.kit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import com.typesafe.config.Config;
import dev.muster.runtime.ApplicationKit;
import dev.muster.runtime.Node;
import dev.muster.runtime.StartFailure;
import dev.muster.runtime.Tally;
import dev.muster.runtime.node.BuilderAccess;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DeclaredApplicationTest {
    @TempDir
    private Path classPath;

    @Test
    void an_unknown_key_on_the_builder_is_an_error() {
        Node.Builder node = Node.named("shop").settings(Map.of("muster.shard", 8));

        assertThatExceptionOfType(StartFailure.class)
                .isThrownBy(() -> ApplicationKit.of(node, 1))
                .withMessage("the setting muster.shard does not exist; did you mean muster.shards?");
    }

    @Test
    void an_unknown_key_in_application_conf_is_an_error() {
        assertThatExceptionOfType(StartFailure.class)
                .isThrownBy(() -> readWith("muster.shard = 8", Map.of()))
                .withMessageContaining("muster.shard does not exist");
    }

    @Test
    void application_conf_applies_unless_the_builder_overrides_it() throws IOException {
        Config config = readWith("muster { shards = 8, weight = 2 }", Map.of("muster.weight", 3));

        assertThat(config.getInt("muster.shards")).isEqualTo(8);
        assertThat(config.getInt("muster.weight")).isEqualTo(3);
    }

    @Test
    void the_simulation_treats_the_exposed_queries_as_reads() {
        Node.Builder node = Node.named("shop")
                .entity(Tally.class, Tally::new)
                .api(api -> api.exposeQueries(Tally.class, Tally.Get.class));

        DeclaredApplication application = new DeclaredApplication(BuilderAccess.declarationsOf(node));

        assertThat(application.queriesOf("Tally")).containsExactly("Get");
    }

    private Config readWith(String applicationConf, Map<String, ?> builderSettings) throws IOException {
        Files.writeString(classPath.resolve("application.conf"), applicationConf);
        Thread thread = Thread.currentThread();
        ClassLoader original = thread.getContextClassLoader();
        try (URLClassLoader loader =
                new URLClassLoader(new URL[] {classPath.toUri().toURL()}, original)) {
            thread.setContextClassLoader(loader);
            return new DeclaredApplication(
                            BuilderAccess.declarationsOf(Node.named("kit").settings(builderSettings)))
                    .config();
        } finally {
            thread.setContextClassLoader(original);
        }
    }
}
