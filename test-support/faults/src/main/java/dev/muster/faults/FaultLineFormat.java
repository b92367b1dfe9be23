package dev.muster.faults;

import java.math.BigDecimal;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Locale;

/**
 * Parses and formats one line of a {@link FaultPlan}: the start time, the effect and the duration, separated by
 * whitespace.
 */
final class FaultLineFormat {
    private static final List<String> UNITS = List.of("ns", "us", "ms", "s", "m", "h");
    private static final List<Long> UNIT_NANOS =
            List.of(1L, 1_000L, 1_000_000L, 1_000_000_000L, 60_000_000_000L, 3_600_000_000_000L);

    private final Deque<String> tokens;

    private FaultLineFormat(List<String> tokens) {
        this.tokens = new ArrayDeque<>(tokens);
    }

    /** Parses one line. Error messages do not include the line, which the caller adds. */
    static Fault parse(String line) {
        return new FaultLineFormat(List.of(line.strip().split("\\s+"))).readFault();
    }

    // Formatting

    /** Formats a time without losing precision, such as {@code 12.5s} or {@code 300ms}. */
    static String formatTime(long nanos) {
        int unit = nanos == 0 ? 3 : 0;
        while (unit < 3 && nanos >= UNIT_NANOS.get(unit + 1)) {
            unit++;
        }
        BigDecimal amount = BigDecimal.valueOf(nanos).divide(BigDecimal.valueOf(UNIT_NANOS.get(unit)));
        return amount.stripTrailingZeros().toPlainString() + UNITS.get(unit);
    }

    /** Joins the names of each side with commas, and the sides with {@code |}. */
    @SafeVarargs
    static String formatSides(List<String>... sides) {
        List<String> joined = new ArrayList<>();
        for (List<String> side : sides) {
            joined.add(String.join(",", side));
        }
        return String.join("|", joined);
    }

    static String format(Slowness slowness) {
        return "slice=" + formatTime(slowness.sliceNanos()) + " gap="
                + formatRange(slowness.leastGapNanos(), slowness.mostGapNanos())
                + " cost=" + formatTime(slowness.costNanos()) + " inbox=" + slowness.inboxCapacity() + " order="
                + slowness.order().name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    static String format(Delay delay) {
        String range = formatRange(delay.leastNanos(), delay.mostNanos());
        return delay.tailMeanNanos() == 0 ? range : range + " tail=" + formatTime(delay.tailMeanNanos());
    }

    static String format(Reordering reordering) {
        return reordering.probability() + " by=" + formatTime(reordering.byNanos());
    }

    /** Formats a time with an explicit sign, such as {@code +1h}. */
    static String formatOffset(long nanos) {
        return (nanos < 0 ? "-" : "+") + formatTime(Math.abs(nanos));
    }

    private static String formatRange(long minNanos, long maxNanos) {
        return formatTime(minNanos) + ".." + formatTime(maxNanos);
    }

    // Parsing

    private Fault readFault() {
        long atNanos = parseTime("the start time", nextToken("the start time"));
        String keyword = nextToken("the kind of fault");
        Effect effect = keyword.equals("reject") ? readRejection() : readEffect(parseKind(keyword));
        long durationNanos = effect.kind().isInstant() ? 0 : parseDuration(nextToken("the duration"));
        if (!tokens.isEmpty()) {
            throw new IllegalArgumentException("unexpected extra word [" + tokens.peek() + "]");
        }
        return new Fault(atNanos, effect, durationNanos);
    }

    private Effect readRejection() {
        List<List<String>> sides = readSides(2);
        return new Effect.Reject(sides.get(0), sides.get(1));
    }

    private Effect readEffect(FaultKind kind) {
        return switch (kind) {
            case CRASH -> new Effect.Crash(readNodeName());
            case RESTART -> new Effect.Restart(readNodeName());
            case PAUSE -> new Effect.Pause(readNodeName(), PauseMode.STOP);
            case BLOCK -> new Effect.Pause(readNodeName(), PauseMode.BLOCK);
            case SLOW -> new Effect.Slow(readNodeName(), readSlowness());
            case CUT -> new Effect.OneWay(readLinks());
            case PARTITION -> {
                List<List<String>> sides = readSides(2);
                yield new Effect.Partition(sides.get(0), sides.get(1));
            }
            case BRIDGE -> {
                List<List<String>> sides = readSides(3);
                yield new Effect.Bridge(sides.get(0), requireSingleName(sides.get(1)), sides.get(2));
            }
            case RING -> new Effect.Ring(readSides(1).get(0));
            case PARTIAL -> {
                List<List<String>> sides = readSides(2);
                yield new Effect.Partial(sides.get(0), sides.get(1), parseDouble("share", readOption("share", "0.5")));
            }
            case LOSS, DUPLICATION, REPLAY, CORRUPTION -> new Effect.Unreliable(kind, readProbability(), readLinks());
            case DELAY -> new Effect.Delayed(readDelay(), readLinks());
            case BANDWIDTH -> new Effect.Narrow(readBandwidth(), readLinks());
            case JITTER -> new Effect.Jitter(parseTime("the jitter", nextToken("the jitter")));
            case REORDERING -> new Effect.Reordered(readReordering(), readLinks());
            case RESET -> new Effect.Reset(readLinks());
            case CLOCK -> new Effect.Clock(readNodeName(), parseOffset(nextToken("the offset")));
            case DISK_FULL -> parseDiskFull(nextToken("the names"));
            case DEAD_CONNECTION -> new Effect.DeadConnection(readConnectionType(), readLinks());
            case PROXY_RESTART -> new Effect.ProxyRestart(readNodeName());
        };
    }

    private ConnectionType readConnectionType() {
        String token = nextToken("the connection");
        for (ConnectionType type : ConnectionType.values()) {
            if (type.word().equals(token)) {
                return type;
            }
        }
        throw new IllegalArgumentException("the connection must be message, control or all, was [" + token + "]");
    }

    private Slowness readSlowness() {
        Slowness defaults = Slowness.starved();
        long slice = parseTime("slice", readOption("slice", formatTime(defaults.sliceNanos())));
        List<Long> gap =
                parseRange("gap", readOption("gap", formatRange(defaults.leastGapNanos(), defaults.mostGapNanos())));
        long cost = parseTime("cost", readOption("cost", formatTime(defaults.costNanos())));
        long inbox = parseLong("inbox", readOption("inbox", "" + defaults.inboxCapacity()));
        if (inbox != (int) inbox) {
            throw new IllegalArgumentException("inbox must be at most " + Integer.MAX_VALUE + ", was " + inbox);
        }
        DrainOrder order = parseDrainOrder(readOption("order", "by-time"));
        return new Slowness(slice, gap.get(0), gap.get(1), cost, (int) inbox, order);
    }

    private double readProbability() {
        return parseDouble("the probability", nextToken("the probability"));
    }

    private Reordering readReordering() {
        return new Reordering(readProbability(), parseTime("by", readOption("by", "50ms")));
    }

    private static Effect parseDiskFull(String token) {
        return token.equals("all") ? Effect.DiskFull.ALL : new Effect.DiskFull(parseNames(token));
    }

    private Delay readDelay() {
        List<Long> range = parseRange("the delay", nextToken("the delay"));
        return new Delay(range.get(0), range.get(1), parseTime("tail", readOption("tail", "0s")));
    }

    private Bandwidth readBandwidth() {
        long bytesPerSecond = parseLong("the bandwidth", nextToken("the bandwidth"));
        return new Bandwidth(bytesPerSecond, parseLong("queue", readOption("queue", "65536")));
    }

    private Links readLinks() {
        String word = nextToken("the links");
        if (word.equals("all")) {
            return Links.ALL;
        }
        String[] ends = word.split(">", -1);
        if (ends.length != 2) {
            throw new IllegalArgumentException("links must be like n1>n2 or all, was [" + word + "]");
        }
        return new Links(parseNames(ends[0]), parseNames(ends[1]));
    }

    private List<List<String>> readSides(int count) {
        String word = nextToken("the names");
        List<List<String>> sides = new ArrayList<>();
        for (String side : word.split("\\|", -1)) {
            sides.add(parseNames(side));
        }
        if (sides.size() != count) {
            throw new IllegalArgumentException(
                    "[" + word + "] must have " + count + " sides separated by |, has " + sides.size());
        }
        return sides;
    }

    private String readNodeName() {
        return requireSingleName(parseNames(nextToken("the node's name")));
    }

    private static String requireSingleName(List<String> names) {
        if (names.size() != 1) {
            throw new IllegalArgumentException("expected one name, was " + names);
        }
        return names.get(0);
    }

    private static List<String> parseNames(String token) {
        List<String> names = List.of(token.split(",", -1));
        if (names.stream().anyMatch(name -> name.isEmpty() || name.matches(".*[=>|].*"))) {
            throw new IllegalArgumentException("names must not be empty or contain = > |, was [" + token + "]");
        }
        return names;
    }

    private String nextToken(String label) {
        String word = tokens.poll();
        if (word == null) {
            throw new IllegalArgumentException(label + " is missing");
        }
        return word;
    }

    /**
     * Consumes the next token if it has the form {@code key=value} and returns the value; otherwise returns the
     * default.
     */
    private String readOption(String key, String defaultValue) {
        String word = tokens.peek();
        if (word == null || !word.startsWith(key + "=")) {
            return defaultValue;
        }
        tokens.remove();
        return word.substring(key.length() + 1);
    }

    private static FaultKind parseKind(String token) {
        for (FaultKind kind : FaultKind.values()) {
            if (kind.word().equals(token)) {
                return kind;
            }
        }
        throw new IllegalArgumentException("unknown kind of fault [" + token + "]");
    }

    private static DrainOrder parseDrainOrder(String token) {
        return switch (token) {
            case "by-time" -> DrainOrder.BY_TIME;
            case "messages-first" -> DrainOrder.MESSAGES_FIRST;
            case "timers-first" -> DrainOrder.TIMERS_FIRST;
            default ->
                throw new IllegalArgumentException(
                        "order must be by-time, messages-first or timers-first, was [" + token + "]");
        };
    }

    private static long parseDuration(String token) {
        return token.equals("forever") ? Fault.FOREVER : parseTime("the duration", token);
    }

    private static List<Long> parseRange(String label, String token) {
        String[] bounds = token.split("\\.\\.", -1);
        if (bounds.length != 2) {
            throw new IllegalArgumentException(label + " must be like 1ms..20ms, was [" + token + "]");
        }
        return List.of(parseTime(label, bounds[0]), parseTime(label, bounds[1]));
    }

    private static long parseTime(String label, String token) {
        String unit = token.replaceFirst("^[0-9.]*", "");
        int index = UNITS.indexOf(unit);
        try {
            if (index >= 0) {
                BigDecimal amount = new BigDecimal(token.substring(0, token.length() - unit.length()));
                return amount.multiply(BigDecimal.valueOf(UNIT_NANOS.get(index)))
                        .longValueExact();
            }
        } catch (ArithmeticException | NumberFormatException invalid) {
            throw new IllegalArgumentException(label + " must be a time like 12.5s, was [" + token + "]", invalid);
        }
        throw new IllegalArgumentException(label + " must be a time like 12.5s, was [" + token + "]");
    }

    private static long parseOffset(String token) {
        if (!token.matches("[+-].*")) {
            throw new IllegalArgumentException("the offset must be a time like +1h or -3h, was [" + token + "]");
        }
        long nanos = parseTime("the offset", token.substring(1));
        return token.startsWith("-") ? -nanos : nanos;
    }

    private static double parseDouble(String label, String token) {
        try {
            return Double.parseDouble(token);
        } catch (NumberFormatException invalid) {
            throw new IllegalArgumentException(label + " must be a number, was [" + token + "]", invalid);
        }
    }

    private static long parseLong(String label, String token) {
        try {
            return Long.parseLong(token);
        } catch (NumberFormatException invalid) {
            throw new IllegalArgumentException(label + " must be a whole number, was [" + token + "]", invalid);
        }
    }
}
