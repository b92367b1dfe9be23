package dev.muster.ctl;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** What came of one command. */
record Run(int code, String out, String err) {
    /** In this process, with the token of the {@link Shop}. */
    static Run at(Object url, String... arguments) {
        return in(environment(url), arguments);
    }

    static Run in(Map<String, String> environment, String... arguments) {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        int code = Ctl.run(environment, new Terminal(new PrintWriter(out), new PrintWriter(err), true), arguments);
        return new Run(code, out.toString(), err.toString());
    }

    /** The jar that was built, with nothing else on its class path. */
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

    /** One field of each row. */
    List<String> column(String field) {
        return json().path("rows")
                .valueStream()
                .map(row -> row.path(field).asText())
                .toList();
    }
}
