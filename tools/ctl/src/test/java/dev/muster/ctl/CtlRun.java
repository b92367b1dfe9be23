package dev.muster.ctl;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.ByteArrayInputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** The exit code and output of one ctl command. */
record CtlRun(int code, String out, String err) {
    /** Runs a command in this process, with the token of the {@link Shop}. */
    static CtlRun at(Object url, String... arguments) {
        return in(environment(url), arguments);
    }

    static CtlRun in(Map<String, String> environment, String... arguments) {
        return withInput("", environment, arguments);
    }

    static CtlRun withInput(String input, Map<String, String> environment, String... arguments) {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        int code = Ctl.run(
                environment,
                new ByteArrayInputStream(input.getBytes(StandardCharsets.UTF_8)),
                new Terminal(new PrintWriter(out), new PrintWriter(err), true),
                arguments);
        return new CtlRun(code, out.toString(), err.toString());
    }

    /** Returns a process builder for the packaged jar, with nothing else on its class path. */
    static ProcessBuilder jar(Object url, String... arguments) {
        ProcessBuilder process = java("-jar", "target/muster-ctl.jar");
        process.command().addAll(List.of(arguments));
        process.environment().putAll(environment(url));
        return process;
    }

    static ProcessBuilder java(String... arguments) {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC"));
        command.addAll(List.of(arguments));
        return new ProcessBuilder(command);
    }

    private static Map<String, String> environment(Object url) {
        return Map.of("MUSTERCTL_URL", url.toString(), "MUSTERCTL_TOKEN_FILE", Shop.TOKEN.toString());
    }

    JsonNode json() {
        try {
            return new ObjectMapper().readTree(out);
        } catch (JsonProcessingException noJson) {
            throw new AssertionError(this.toString(), noJson);
        }
    }

    /** Returns the given field of each row in the JSON output. */
    List<String> column(String field) {
        return json().path("rows")
                .valueStream()
                .map(row -> row.path(field).asText())
                .toList();
    }
}
