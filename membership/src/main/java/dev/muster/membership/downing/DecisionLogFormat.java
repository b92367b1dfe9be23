package dev.muster.membership.downing;

import dev.muster.membership.ContactPoint;
import dev.muster.membership.NodeId;
import dev.muster.membership.swim.Isolation;
import dev.muster.membership.swim.Status;
import dev.muster.membership.wire.Pure;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Formats a {@link Decision} as one log line and parses it back. The line contains the node's complete view, so the
 * decision can be evaluated again from the log alone.
 *
 * <p>Fields are separated by spaces, list entries by commas, and the parts of an entry by slashes. Every character
 * other than ASCII letters, digits and {@code . _ : # -} is escaped as a percent sign and four hexadecimal digits, so
 * that a host or role name cannot end a field or the line.
 */
@Pure
public final class DecisionLogFormat {
    /** Starts every formatted decision and identifies the version of the format. */
    public static final String PREFIX = "downing-decision/1";

    private static final String UNVERSIONED_PREFIX = "downing-decision";
    private static final String LAST_FIELD = "isolation";
    private static final Pattern DECISION_PATTERN = Pattern.compile(PREFIX + " ([A-Za-z0-9._:#%,/= -]*)");
    private static final Pattern ANSI_COLOR = Pattern.compile("\u001b\\[[0-9;]*[A-Za-z]");
    private static final Pattern JSON_ESCAPE = Pattern.compile("\\\\(?:u([0-9a-fA-F]{4})|(/))");

    private static final String UNESCAPED_PUNCTUATION = "._:#-";
    private static final int HEXADECIMAL = 16;
    private static final int ESCAPE_DIGITS = 4;

    private DecisionLogFormat() {}

    /** Formats {@code decision} as a single line without a line terminator. */
    public static String format(Decision decision) {
        Picture picture = decision.picture();
        Judgement judgement = decision.judgement();
        return String.join(
                " ",
                PREFIX,
                "self=" + formatNode(decision.self()),
                "ground=" + decision.ground(),
                "victims=" + formatList(decision.victims(), DecisionLogFormat::formatNode),
                "strategy=" + formatStrategy(decision.strategy()),
                "verdict=" + judgement.verdict(),
                "judged=" + formatList(judgement.victims(), DecisionLogFormat::formatNode),
                "spared=" + formatList(judgement.spared(), DecisionLogFormat::formatNode),
                "members=" + formatList(picture.census().voters(), DecisionLogFormat::formatVoter),
                "accusations="
                        + formatList(
                                picture.accusations(),
                                entry -> formatNode(entry.accuser()) + "/" + formatNode(entry.accused())),
                "seen=" + formatList(picture.seen(), DecisionLogFormat::formatNode),
                "swim="
                        + formatList(
                                picture.statuses().entrySet(),
                                entry -> formatNode(entry.getKey()) + "/" + entry.getValue()),
                "isolation=" + picture.isolation());
    }

    /**
     * Parses the decision in a log line, ignoring any text before and after it. The line may contain ANSI colors or be
     * JSON.
     *
     * @return the decision, or an empty result if the line contains none
     * @throws IllegalArgumentException if the line contains a malformed decision; the message names the field
     */
    public static Optional<Decision> parse(String line) {
        Matcher text = DECISION_PATTERN.matcher(stripColorsAndJsonEscapes(line));
        if (!text.find()) {
            return Optional.empty();
        }
        SortedMap<String, String> fields = new TreeMap<>();
        for (String field : text.group(1).strip().split(" ", -1)) {
            int equals = field.indexOf('=');
            if (equals < 0 && fields.containsKey(LAST_FIELD)) {
                break; // The rest is text that the log pattern appends to the message.
            }
            if (equals < 0 || fields.put(field.substring(0, equals), field.substring(equals + 1)) != null) {
                throw new IllegalArgumentException(
                        "malformed decision: unexpected or duplicate field \"" + field + "\"");
            }
        }
        Census census =
                parseField(fields, "members", value -> new Census(parseList(value, DecisionLogFormat::parseVoter)));
        List<Accusation> accusations =
                parseField(fields, "accusations", value -> parseList(value, DecisionLogFormat::parseAccusation));
        Judgement judgement = new Judgement(
                parseField(fields, "verdict", Verdict::valueOf),
                new TreeSet<>(parseNodeList(fields, "judged")),
                new TreeSet<>(parseNodeList(fields, "spared")));
        Picture picture = new Picture(
                census,
                new TreeSet<>(accusations),
                new TreeSet<>(parseNodeList(fields, "seen")),
                parseField(fields, "swim", DecisionLogFormat::parseStatuses),
                parseField(fields, "isolation", Isolation::valueOf));
        return Optional.of(new Decision(
                parseField(fields, "self", DecisionLogFormat::parseNode),
                parseField(fields, "ground", Decision.Ground::valueOf),
                parseNodeList(fields, "victims"),
                parseField(fields, "strategy", DecisionLogFormat::parseStrategy),
                judgement,
                picture));
    }

    /**
     * Removes ANSI colors and decodes JSON escapes. This is safe because a formatted decision contains neither escape
     * characters nor backslashes.
     */
    private static String stripColorsAndJsonEscapes(String line) {
        if (!line.contains(UNVERSIONED_PREFIX)) {
            return line;
        }
        return JSON_ESCAPE
                .matcher(ANSI_COLOR.matcher(line).replaceAll(""))
                .replaceAll(escape -> Matcher.quoteReplacement(
                        escape.group(1) == null
                                ? escape.group(2)
                                : String.valueOf((char) Integer.parseInt(escape.group(1), HEXADECIMAL))));
    }

    private static List<NodeId> parseNodeList(SortedMap<String, String> fields, String name) {
        return parseField(fields, name, value -> parseList(value, DecisionLogFormat::parseNode));
    }

    private static <T> T parseField(SortedMap<String, String> fields, String name, Function<String, T> parser) {
        String value = fields.get(name);
        if (value == null) {
            throw new IllegalArgumentException("malformed decision: the field " + name + " is missing");
        }
        try {
            return parser.apply(value);
        } catch (RuntimeException cause) { // Any invalid or missing part.
            throw new IllegalArgumentException("malformed decision: invalid " + name + " \"" + value + "\"", cause);
        }
    }

    private static <T> String formatList(Collection<T> entries, Function<T, String> formatter) {
        return entries.stream().map(formatter).collect(Collectors.joining(","));
    }

    private static <T> List<T> parseList(String value, Function<String, T> parser) {
        List<T> entries = new ArrayList<>();
        if (!value.isEmpty()) {
            for (String entry : value.split(",", -1)) {
                entries.add(parser.apply(entry));
            }
        }
        return entries;
    }

    private static String formatNode(NodeId node) {
        return escape(node.host()) + ":" + node.port() + "#" + Long.toHexString(node.uid());
    }

    private static NodeId parseNode(String text) {
        int uid = text.lastIndexOf('#');
        int port = text.lastIndexOf(':', uid);
        return new NodeId(
                unescape(text.substring(0, port)),
                Integer.parseInt(text.substring(port + 1, uid)),
                Long.parseUnsignedLong(text.substring(uid + 1), HEXADECIMAL));
    }

    private static String formatVoter(Voter voter) {
        String age = voter.hasBeenUp() ? String.valueOf(voter.age()) : "-";
        String member = formatNode(voter.node()) + "/" + voter.phase() + "/" + age;
        return member + voter.roles().stream().map(role -> "/" + escape(role)).collect(Collectors.joining());
    }

    private static Voter parseVoter(String text) {
        List<String> parts = List.of(text.split("/", -1));
        return new Voter(
                parseNode(parts.get(0)),
                Phase.valueOf(parts.get(1)),
                parts.get(2).equals("-") ? Voter.NOT_YET : Integer.parseInt(parts.get(2)),
                parts.stream().skip(3).map(DecisionLogFormat::unescape).collect(Collectors.toCollection(TreeSet::new)));
    }

    private static Accusation parseAccusation(String text) {
        List<String> endpoints = List.of(text.split("/", -1));
        return new Accusation(parseNode(endpoints.get(0)), parseNode(endpoints.get(1)));
    }

    private static SortedMap<NodeId, Status> parseStatuses(String value) {
        SortedMap<NodeId, Status> statuses = new TreeMap<>();
        for (List<String> entry : parseList(value, text -> List.of(text.split("/", -1)))) {
            statuses.put(parseNode(entry.get(0)), Status.valueOf(entry.get(1)));
        }
        return statuses;
    }

    private static String formatStrategy(Strategy strategy) {
        String name = strategy.name() + "/";
        if (strategy instanceof KeepMajority majority) {
            boolean hasExplicitTieBreak = majority.tieBreaker() != KeepMajority.TieBreaker.LOWEST_ADDRESS;
            return name + escape(majority.role()) + (hasExplicitTieBreak ? "/" + majority.tieBreaker() : "");
        } else if (strategy instanceof StaticQuorum quorum) {
            return name + quorum.size() + "/" + escape(quorum.role());
        } else if (strategy instanceof KeepOldest oldest) {
            return name + oldest.ifAlone() + "/" + escape(oldest.role());
        } else if (strategy instanceof KeepReferee referee) {
            ContactPoint address = referee.referee();
            return name + escape(address.host()) + "/" + address.port() + "/" + referee.minMembers();
        } else if (strategy instanceof LeaseMajority majority) {
            return name + escape(majority.role()) + "/" + majority.minorityDelay() + "/" + majority.releaseAfter();
        }
        return strategy.name();
    }

    private static Strategy parseStrategy(String text) {
        List<String> parts = List.of(text.split("/", -1));
        return switch (parts.get(0)) {
            case "keep-majority" ->
                parts.size() < 3
                        ? new KeepMajority(unescape(parts.get(1)))
                        : new KeepMajority(unescape(parts.get(1)), KeepMajority.TieBreaker.valueOf(parts.get(2)));
            case "static-quorum" -> new StaticQuorum(Integer.parseInt(parts.get(1)), unescape(parts.get(2)));
            case "keep-oldest" -> new KeepOldest(KeepOldest.IfAlone.valueOf(parts.get(1)), unescape(parts.get(2)));
            case "keep-referee" ->
                new KeepReferee(
                        new ContactPoint(unescape(parts.get(1)), Integer.parseInt(parts.get(2))),
                        Integer.parseInt(parts.get(3)));
            case "down-all" -> new DownAll();
            case "lease-majority" ->
                new LeaseMajority(unescape(parts.get(1)), Duration.parse(parts.get(2)), Duration.parse(parts.get(3)));
            default -> throw new IllegalArgumentException("unknown strategy " + parts.get(0));
        };
    }

    private static String escape(String text) {
        StringBuilder escaped = new StringBuilder();
        for (int index = 0; index < text.length(); index++) {
            char character = text.charAt(index);
            boolean isAlphanumeric = character < 128 && Character.isLetterOrDigit(character);
            if (isAlphanumeric || UNESCAPED_PUNCTUATION.indexOf(character) >= 0) {
                escaped.append(character);
            } else {
                escaped.append(String.format("%%%04x", (int) character));
            }
        }
        return escaped.toString();
    }

    private static String unescape(String escaped) {
        StringBuilder text = new StringBuilder();
        for (int index = 0; index < escaped.length(); index++) {
            if (escaped.charAt(index) == '%') {
                String code = escaped.substring(index + 1, index + 1 + ESCAPE_DIGITS);
                text.append((char) Integer.parseInt(code, HEXADECIMAL));
                index += ESCAPE_DIGITS;
            } else {
                text.append(escaped.charAt(index));
            }
        }
        return text.toString();
    }
}
