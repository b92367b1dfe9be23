package dev.muster.samples.tickets;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.muster.runtime.Node;
import dev.muster.runtime.Profile;
import dev.muster.samples.tickets.Parcels.First;
import dev.muster.samples.tickets.Parcels.Next;
import java.io.File;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the generator and the validators of {@code samples/typescript-client}, and clients from OpenAPI Generator,
 * against real nodes. It needs npm, and downloads OpenAPI Generator with Maven.
 */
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

    private static final String GENERATOR = "org.openapitools:openapi-generator-cli:7.27.0";
    private static final Path CLIENTS = Path.of("src/test/openapi-generator");
    private static final String JAVA =
            Path.of(System.getProperty("java.home"), "bin", "java").toString();

    /** A later version of Muster could send this. */
    private static final String LATER_PROBLEM = """
            {"type":"urn:muster:problem:later","title":"","status":409,"detail":"","outcome":"unknown","hint":1}""";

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
                                        .checkWatches(call -> true)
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

    @Test
    void clients_of_openapi_generator_keep_working_with_the_next_release(@TempDir Path data) throws Exception {
        Map<String, String> none = Map.of();
        try (Node first = builder(data.resolve("first"))
                        .entity(First.Parcel.class, First.Parcel::new)
                        .api(
                                0,
                                api -> api.expose(
                                        First.Parcel.class, First.Parcel.Scan.class, First.Parcel.Locate.class))
                        .start();
                InputStream document =
                        first.apiAddress().resolve("/openapi.json").toURL().openStream()) {
            Files.copy(document, project.resolve("first.json"));
        }
        runMaven("dependency:copy", "-Dartifact=" + GENERATOR, "-DoutputDirectory=.", "-Dmdep.stripVersion");
        for (String language : List.of("java", "typescript-fetch")) {
            assertSucceeds(
                    none,
                    JAVA,
                    "-jar",
                    "openapi-generator-cli.jar",
                    "generate",
                    "-g",
                    language,
                    "-i",
                    "first.json",
                    "-o",
                    language);
        }
        Files.copy(CLIENTS.resolve("ParcelClient.java"), project.resolve("java/src/main/java/ParcelClient.java"));
        runMaven("-f", "java/pom.xml", "compiler:compile", "dependency:copy-dependencies", "-DincludeScope=compile");
        Files.copy(CLIENTS.resolve("parcel-client.ts"), project.resolve("typescript-fetch/parcel-client.ts"));
        Files.writeString(project.resolve("typescript-fetch/package.json"), "{\"type\":\"commonjs\"}");
        assertSucceeds(none, "npx", "tsc", "--strict", "--module", "node16", "typescript-fetch/parcel-client.ts");

        try (Node next = builder(data.resolve("next"))
                .entity(Next.Parcel.class, Next.Parcel::new)
                .api(0, api -> api.expose(Next.Parcel.class, Next.Parcel.Scan.class, Next.Parcel.Locate.class))
                .start()) {
            Map<String, String> environment =
                    Map.of("API_URL", next.apiAddress().toString(), "LATER_PROBLEM", LATER_PROBLEM);
            String classPath = "java/target/classes" + File.pathSeparator + "java/target/dependency/*";
            assertSucceeds(environment, JAVA, "-cp", classPath, "ParcelClient");
            assertSucceeds(environment, "node", "--test-reporter=spec", "typescript-fetch/parcel-client.js");
        }
    }

    private static Node.Builder builder(Path data) {
        return Node.named("parcels").port(0).profile(Profile.LOCAL).data(data);
    }

    private static void runMaven(String... arguments) throws Exception {
        List<String> command = new ArrayList<>(
                List.of(Path.of("../mvnw").toAbsolutePath().normalize().toString(), "-B", "-q"));
        command.addAll(List.of(arguments));
        assertSucceeds(Map.of(), command.toArray(String[]::new));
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
