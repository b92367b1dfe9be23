package dev.muster.spring;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import dev.muster.runtime.Node;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Enumeration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.core.io.DefaultResourceLoader;

@Tag("real-time")
@Tag("extended")
class PropertiesFileTest {
    @TempDir
    private Path directory;

    @Test
    void only_spring_boot_reads_the_file() throws IOException {
        Files.writeString(directory.resolve("application.properties"), """
                \uFEFFmuster.zone=first
                spring.application.name=shop
                spring.main.banner-mode=off
                logging.level.root=ERROR
                muster.roles[0]=web
                muster.joinTimeout=PT1M
                pekko.log-dead-letters-suspend-duration=7m
                pekko.actor.serialization-bindings.[java.util.Currency]=java
                pekko.stdout-loglevel=false
                pekko.coordinated-shutdown.phases.service-stop.timeout=77s
                #---
                spring.config.activate.on-profile=prod
                muster.store=postgresql
                muster.persistence.postgresql.url=jdbc:postgresql://127.0.0.1:1/production
                pekko.log-dead-letters-suspend-duration=9m
                """);

        try (URLClassLoader loader = newLoaderOfProperties();
                var context = new SpringApplicationBuilder(new DefaultResourceLoader(loader), Application.class)
                        .web(WebApplicationType.NONE)
                        .run("--muster.data=" + directory.resolve("data"))) {
            Config config = context.getBean(Node.class).system().settings().config();

            assertThat(config.getString("muster.store")).isEqualTo("sqlite");
            assertThat(config.getString("muster.zone")).isEqualTo("first");
            assertThat(config.getStringList("muster.roles")).containsExactly("web");
            assertThat(config.getString("pekko.log-dead-letters-suspend-duration"))
                    .isEqualTo("7m");
            assertThat(config.getObject("pekko.actor.serialization-bindings")).containsKey("java.util.Currency");
            assertThat(config.getString("pekko.stdout-loglevel")).isEqualTo("off");
            assertThat(config.getString("pekko.coordinated-shutdown.phases.service-stop.timeout"))
                    .isEqualTo("77s");
        }
    }

    /** Hides the {@code application.properties} of the other tests. */
    private URLClassLoader newLoaderOfProperties() throws IOException {
        return new URLClassLoader(
                new URL[] {directory.toUri().toURL()}, getClass().getClassLoader()) {
            @Override
            public URL getResource(String name) {
                return name.equals("application.properties") ? findResource(name) : super.getResource(name);
            }

            @Override
            public Enumeration<URL> getResources(String name) throws IOException {
                return name.equals("application.properties") ? findResources(name) : super.getResources(name);
            }
        };
    }

    @ImportAutoConfiguration(MusterAutoConfiguration.class)
    static class Application {}
}
