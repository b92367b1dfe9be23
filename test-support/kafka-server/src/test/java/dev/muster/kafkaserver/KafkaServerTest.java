package dev.muster.kafkaserver;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
@Tag("real-time")
class KafkaServerTest {
    @Test
    void keeps_its_data_through_a_stop_and_a_kill() throws IOException {
        try (KafkaServer server = KafkaServer.start()) {
            Path data = server.logFile().resolveSibling("data");
            List<String> identity = Files.readAllLines(data.resolve("meta.properties"));

            server.stop();
            assertThat(data.resolve(".kafka_cleanshutdown")).exists();
            server.restart();
            server.kill();
            assertThat(data.resolve(".kafka_cleanshutdown")).doesNotExist();
            server.restart();

            assertThat(Files.readAllLines(data.resolve("meta.properties"))).isEqualTo(identity);
        }
    }

    @Test
    void exits_when_its_jvm_is_killed() throws IOException {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        Process jvm =
                new ProcessBuilder(java, "-cp", System.getProperty("java.class.path"), Owner.class.getName()).start();
        List<ProcessHandle> processes;
        try (BufferedReader output = jvm.inputReader(UTF_8)) {
            assertThat(output.readLine()).isEqualTo("started");
            processes = jvm.descendants().toList();
        } finally {
            jvm.destroyForcibly();
        }

        assertThat(processes).hasSize(1);
        assertThat(processes.get(0).onExit()).succeedsWithin(Duration.ofMinutes(1));
    }

    static final class Owner {
        private Owner() {}

        public static void main(String[] arguments) throws InterruptedException {
            KafkaServer.shared();
            System.out.println("started");
            Thread.sleep(Duration.ofMinutes(2).toMillis());
        }
    }
}
