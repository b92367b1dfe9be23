package dev.muster.samples.tickets;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.muster.runtime.Node;
import dev.muster.runtime.Profile;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the generator and the validators of {@code samples/typescript-client} against real nodes. It needs npm. */
@Tag("slow")
@Tag("real-time")
class OpenApiToolsTest {
    private static final List<String> FILES = List.of(
            ".npmrc",
            "package.json",
            "package-lock.json",
            "tsconfig.json",
            "src/shop.test.ts",
            "conformance/schemas.test.js");

    @TempDir
    static Path project;

    @BeforeAll
    static void install() throws Exception {
        assumeTrue(
                Arrays.stream(System.getenv("PATH").split(File.pathSeparator))
                        .anyMatch(directory -> Files.isExecutable(Path.of(directory, "npm"))),
                "npm is not installed");
        for (String file : FILES) {
            Files.createDirectories(project.resolve(file).getParent());
            Files.copy(Path.of("typescript-client", file), project.resolve(file));
        }
        assertSucceeds(Map.of(), "npm", "ci", "--prefer-offline");
    }

    @Test
    void a_generated_typescript_client_calls_every_operation(@TempDir Path data) throws Exception {
        try (Node shop = startShop(data)) {
            assertSucceeds(Map.of("API_URL", shop.apiAddress().toString()), "npm", "test");
        }
    }

    @Test
    void independent_validators_accept_the_documents_and_agree_with_the_server(@TempDir Path data) throws Exception {
        try (Node shop = startShop(data.resolve("shop"));
                Node echo = Node.named("echo")
                        .port(0)
                        .profile(Profile.LOCAL)
                        .data(data.resolve("echo"))
                        .entity(Echo.class, Echo::new)
                        .api(
                                0,
                                api -> api.exposeQueries(Echo.class, Echo.Send.class, Echo.Invert.class)
                                        .authenticate(caller -> Optional.of("anyone")))
                        .start()) {
            assertSucceeds(
                    Map.of(
                            "API_URL",
                            shop.apiAddress().toString(),
                            "ECHO_URL",
                            echo.apiAddress().toString()),
                    "node",
                    "--test-reporter=spec",
                    "conformance/schemas.test.js");
        }
    }

    private static Node startShop(Path data) {
        return TicketShop.nodeBuilder()
                .port(0)
                .profile(Profile.LOCAL)
                .data(data)
                .api(0, TicketShop::exposeRequests)
                .start();
    }

    private static void assertSucceeds(Map<String, String> environment, String... command) throws Exception {
        Path log = Files.createTempFile(project, "output", ".log");
        ProcessBuilder builder = new ProcessBuilder(command)
                .directory(project.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile());
        builder.environment().putAll(environment);
        builder.environment().put("REDOCLY_TELEMETRY", "off");
        Process process = builder.start();
        try {
            boolean hasExited = process.waitFor(4, TimeUnit.MINUTES);
            String output = Files.readString(log);
            System.out.print(output);
            assertThat(hasExited).as(output).isTrue();
            assertThat(process.exitValue()).as(output).isZero();
        } finally {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly();
        }
    }
}
