package dev.muster.membership.downing;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReplayTest {
    private static final String LINE = "12:00 INFO Downs [c:1#43] (SPLIT): downing-decision/1 self=a:1#41 ground=SPLIT"
            + " victims=c:1#43 strategy=keep-majority/ verdict=DOWN_UNREACHABLE judged=c:1#43 spared="
            + " members=a:1#41/UP/1,b:1#42/UP/2,c:1#43/UP/3 accusations=a:1#41/c:1#43 seen=a:1#41,b:1#42 swim="
            + " isolation=CONNECTED";

    private final ByteArrayOutputStream out = new ByteArrayOutputStream();

    @TempDir
    private Path folder;

    private int replay(String log) throws IOException {
        return replay(log.getBytes(StandardCharsets.UTF_8));
    }

    private int replay(byte[] log) throws IOException {
        return run("replay", Files.write(folder.resolve("log"), log).toString());
    }

    private int run(String... arguments) {
        PrintStream stream = new PrintStream(out, true, StandardCharsets.UTF_8);
        return Replay.run(stream, stream, arguments);
    }

    private String told() {
        return out.toString(StandardCharsets.UTF_8);
    }

    @Test
    void explains_a_decision_and_what_other_strategies_would_have_done() throws IOException {
        assertThat(replay("started\n" + LINE + "\n")).isZero();

        assertThat(told().lines())
                .containsExactly(
                        "line 2: a:1 downed c:1, as it was unreachable and a quorum confirmed that "
                                + "its lease had expired. It reached 2 of 3 members.",
                        "  keep-majority: downs c:1",
                        "  static-quorum of 2: downs c:1",
                        "  keep-oldest: downs c:1",
                        "  keep-oldest even if alone: downs c:1",
                        "  keep-referee a:1: downs c:1",
                        "  down-all: both sides shut down",
                        "  lease-majority: downs c:1 if it acquires the external lease, otherwise shuts down",
                        "1 decisions, 0 malformed or evaluated differently now");
    }

    @ParameterizedTest
    @CsvSource({
        "LOST,     it was on the losing side of a partition (keep-majority)",
        "REMOVED,  'too many members had removed it, or might have, for it to obtain a lease again'",
        "NO_LEASE, no quorum had renewed its lease for too long"
    })
    void explains_why_a_node_downed_itself_and_how_many_members_it_reached(String ground, String reason)
            throws IOException {
        String lost = "downing-decision/1 self=c:1#43 ground=" + ground
                + " victims=c:1#43 strategy=keep-majority/ verdict=DOWN_REACHABLE judged= spared="
                + " members=a:1#41/UP/1,b:1#42/UP/2,c:1#43/UP/3 accusations=c:1#43/a:1#41,c:1#43/b:1#42 seen=c:1#43"
                + " swim= isolation=ISOLATED";

        assertThat(replay(lost)).isZero();

        assertThat(told()).contains("c:1 downed c:1, as " + reason + ". It reached 1 of 3 members.");
    }

    @Test
    void a_decision_that_now_evaluates_differently_is_reported_with_exit_code_1() throws IOException {
        assertThat(replay(LINE.replace("b:1#42/UP/2", "b:1#42/DOWN/2"))).isEqualTo(1);

        assertThat(told()).contains("EVALUATED DIFFERENTLY").contains("1 decisions, 1 malformed");
    }

    @Test
    void reports_a_malformed_line_and_continues_with_the_next() throws IOException {
        assertThat(replay(LINE.replace("UP/3", "UP/x") + "\n" + LINE)).isEqualTo(1);

        assertThat(told())
                .contains("line 1: malformed decision: invalid members")
                .contains("line 2: a:1 downed c:1");
    }

    @Test
    void reads_colored_json_utf16_and_gzipped_logs() throws IOException {
        byte[] utf16 = ("\ufeff" + LINE + "\r\n").getBytes(StandardCharsets.UTF_16LE);
        for (byte[] log : List.of(
                ("\u001b[34m" + LINE.replace("INFO", "\u001b[1;32mINFO\u001b[0;39m") + "\u001b[0m")
                        .getBytes(StandardCharsets.UTF_8),
                json("{\"@timestamp\":\"12:00\",\"message\":\"", LINE, "\",\"level\":\"INFO\",\"level_value\":20000}"),
                json("{\"log\":\"", LINE, "\\n\",\"stream\":\"stdout\"}"),
                json("{\"message\":\"", LINE.replace("/", "\\/").replace("=", "\\u003d"), "\"}"),
                json("", LINE, " [main] order=7 done"),
                utf16,
                LINE.getBytes(StandardCharsets.UTF_16BE),
                packed(LINE.getBytes(StandardCharsets.UTF_8)),
                packed(utf16))) {
            out.reset();

            assertThat(replay(log)).as(told()).isZero();

            assertThat(told()).startsWith("line 1: a:1 downed c:1").contains("1 decisions, 0 malformed");
        }
    }

    private static byte[] json(String before, String line, String after) {
        return (before + line + after).getBytes(StandardCharsets.UTF_8);
    }

    private static byte[] packed(byte[] text) throws IOException {
        ByteArrayOutputStream packed = new ByteArrayOutputStream();
        try (GZIPOutputStream gzip = new GZIPOutputStream(packed)) {
            gzip.write(text);
        }
        return packed.toByteArray();
    }

    @Test
    void explains_why_a_file_yields_no_decisions() throws IOException {
        assertThat(replay(new byte[] {0x28, (byte) 0xb5, 0x2f, (byte) 0xfd, 0, 0, 0}))
                .isEqualTo(2);
        assertThat(run("replay", folder.toString())).isEqualTo(2);
        assertThat(replay("12:00 WARN nothing\n")).isZero();

        assertThat(told())
                .contains(
                        "it is compressed with zstd; decompress it first",
                        "it is a directory",
                        "no downing decisions found in this log");
    }

    @ParameterizedTest
    @CsvSource({
        "CRASH,   c:1#43, every strategy: a member whose process has exited is removed",
        "REMOVED, a:1#41, every strategy: a node that cannot obtain a lease shuts down"
    })
    void a_decision_that_used_no_strategy_is_reported_as_the_same_for_every_strategy(
            String ground, String victim, String line) throws IOException {
        replay("downing-decision/1 self=a:1#41 ground=" + ground + " victims=" + victim
                + " strategy=keep-majority/ verdict=KEEP_ALL judged= spared="
                + " members=a:1#41/UP/1,b:1#42/UP/2,c:1#43/UP/3 accusations= seen=a:1#41,b:1#42,c:1#43 swim="
                + " isolation=CONNECTED");

        assertThat(told()).contains("  " + line).doesNotContain("no member");
    }

    @Test
    void a_missing_file_or_wrong_arguments_give_exit_code_2() {
        assertThat(run("replay", folder.resolve("none").toString())).isEqualTo(2);
        assertThat(run()).isEqualTo(2);

        assertThat(told()).contains("file not found").contains("usage: muster sbr replay FILE");
    }
}
