package dev.muster.testkit.history;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The text format of a transcript. Each event is one line that starts with its timestamp and kind:
 *
 * <pre>
 * muster-history 1
 * 1200 invoke 17 c1 set-add cart pear
 * 1950 ok 17 done
 * 2000 activated n2 cart i4 7
 * end 3 complete
 * </pre>
 */
final class TranscriptFormat {
    private static final String HEADER = "muster-history 1";
    private static final String TRAILER_KEYWORD = "end";

    private TranscriptFormat() {}

    static String format(Transcript transcript) {
        StringBuilder text = new StringBuilder(HEADER).append('\n');
        for (Event event : transcript.events()) {
            List<String> tokens = new ArrayList<>();
            tokens.add(Long.toString(event.atNanos()));
            appendTokens(event, tokens);
            text.append(LineTokens.join(tokens)).append('\n');
        }
        String extent = transcript.extent() == Extent.COMPLETE ? "complete" : "truncated";
        return text.append(TRAILER_KEYWORD + " " + transcript.events().size() + " " + extent + "\n")
                .toString();
    }

    static Transcript parse(String text) {
        List<String> lines = text.lines().toList();
        if (lines.isEmpty() || !lines.get(0).equals(HEADER)) {
            throw new IllegalArgumentException("the first line must be \"" + HEADER + "\", was "
                    + (lines.isEmpty() ? "none" : "\"" + lines.get(0) + "\""));
        }
        List<Event> events = new ArrayList<>();
        for (int i = 1; i < lines.size(); i++) {
            String line = lines.get(i);
            if (line.startsWith(TRAILER_KEYWORD + " ")) {
                requireLastLine(i, lines);
                return new Transcript(events, parseTrailer(line, events.size()));
            }
            Event event = parseLine(i, line, lines.size());
            if (event != null) {
                events.add(event);
            }
        }
        return new Transcript(events, Extent.TRUNCATED);
    }

    private static void requireLastLine(int index, List<String> lines) {
        if (index != lines.size() - 1) {
            throw new IllegalArgumentException("line " + (index + 1) + " must be the last, was of " + lines.size());
        }
    }

    private static Extent parseTrailer(String line, int events) {
        if (line.equals(TRAILER_KEYWORD + " " + events + " complete")) {
            return Extent.COMPLETE;
        }
        if (line.equals(TRAILER_KEYWORD + " " + events + " truncated")) {
            return Extent.TRUNCATED;
        }
        throw new IllegalArgumentException(
                "the last line must be \"end " + events + " complete\" or \"... truncated\", was \"" + line + "\"");
    }

    /** Parses one event. Returns null if the last line is malformed, which means that the text was cut off. */
    private static @Nullable Event parseLine(int index, String line, int lineCount) {
        try {
            LineTokens tokens = LineTokens.split(line);
            Event event = parseEvent(tokens.nextLong(), tokens.nextToken(), tokens);
            if (tokens.hasMore()) {
                throw new IllegalArgumentException("the line must end before \"" + tokens.nextToken() + "\"");
            }
            return event;
        } catch (IllegalArgumentException malformed) {
            if (index == lineCount - 1) {
                return null;
            }
            throw new IllegalArgumentException(
                    "line " + (index + 1) + ": " + malformed.getMessage() + ": " + line, malformed);
        }
    }

    private static void appendTokens(Event event, List<String> tokens) {
        if (event instanceof Event.Invoked invoked) {
            tokens.addAll(List.of("invoke", Long.toString(invoked.number()), invoked.client()));
            tokens.addAll(invoked.operation().words());
        } else if (event instanceof Event.Ended ended) {
            appendTokens(ended, tokens);
        } else if (event instanceof Event.Activated at) {
            tokens.addAll(List.of("activated", at.node(), at.entity(), at.incarnation()));
            if (at.epoch() != null) {
                tokens.add(at.epoch().toString());
            }
        } else if (event instanceof Event.Deactivated at) {
            tokens.addAll(List.of("deactivated", at.node(), at.entity(), at.incarnation()));
        } else if (event instanceof Event.NodeEnded at) {
            tokens.addAll(List.of("node-ended", at.node()));
        } else if (event instanceof Event.Effect effect) {
            String acceptance = effect.acceptance() == Acceptance.ACCEPTED ? "accepted" : "rejected";
            tokens.addAll(List.of("effect", Long.toString(effect.fromNanos()), effect.entity()));
            tokens.addAll(List.of(effect.incarnation(), acceptance));
        } else if (event instanceof Event.Delivered at) {
            tokens.addAll(List.of("delivered", at.receiver(), at.sender(), Long.toString(at.sequence())));
        } else if (event instanceof Event.LockHeld held) {
            tokens.addAll(List.of("lock-held", Long.toString(held.fromNanos()), held.node()));
            tokens.addAll(List.of(held.lock(), Long.toString(held.token())));
        } else if (event instanceof Event.Settled) {
            tokens.add("settled");
        } else {
            throw new AssertionError("unhandled " + event);
        }
    }

    private static void appendTokens(Event.Ended ended, List<String> tokens) {
        String number = Long.toString(ended.number());
        if (ended.outcome() instanceof Outcome.Ok ok) {
            tokens.addAll(List.of("ok", number));
            tokens.addAll(ok.result().words());
        } else if (ended.outcome() instanceof Outcome.Failed failed) {
            tokens.addAll(List.of("fail", number, failed.why()));
        } else if (ended.outcome() instanceof Outcome.Unknown unknown) {
            tokens.addAll(List.of("info", number, unknown.why()));
        } else {
            throw new AssertionError("unhandled " + ended);
        }
    }

    private static Event parseEvent(long atNanos, String kind, LineTokens tokens) {
        return switch (kind) {
            case "invoke" -> new Event.Invoked(atNanos, tokens.nextLong(), tokens.nextToken(), parseOperation(tokens));
            case "ok" -> new Event.Ended(atNanos, tokens.nextLong(), new Outcome.Ok(parseResult(tokens)));
            case "fail" -> new Event.Ended(atNanos, tokens.nextLong(), new Outcome.Failed(tokens.nextToken()));
            case "info" -> new Event.Ended(atNanos, tokens.nextLong(), new Outcome.Unknown(tokens.nextToken()));
            case "activated" ->
                new Event.Activated(
                        atNanos, tokens.nextToken(), tokens.nextToken(), tokens.nextToken(), tokens.nextLongOrNull());
            case "deactivated" ->
                new Event.Deactivated(atNanos, tokens.nextToken(), tokens.nextToken(), tokens.nextToken());
            case "node-ended" -> new Event.NodeEnded(atNanos, tokens.nextToken());
            case "effect" ->
                new Event.Effect(
                        tokens.nextLong(),
                        atNanos,
                        tokens.nextToken(),
                        tokens.nextToken(),
                        parseAcceptance(tokens.nextToken()));
            case "delivered" -> new Event.Delivered(atNanos, tokens.nextToken(), tokens.nextToken(), tokens.nextLong());
            case "lock-held" ->
                new Event.LockHeld(
                        tokens.nextLong(), atNanos, tokens.nextToken(), tokens.nextToken(), tokens.nextLong());
            case "settled" -> new Event.Settled(atNanos);
            default -> throw new IllegalArgumentException("the kind of an event must be a known one, was " + kind);
        };
    }

    private static Acceptance parseAcceptance(String word) {
        return switch (word) {
            case "accepted" -> Acceptance.ACCEPTED;
            case "rejected" -> Acceptance.REJECTED;
            default -> throw new IllegalArgumentException("an effect must be accepted or rejected, was " + word);
        };
    }

    private static Operation parseOperation(LineTokens tokens) {
        String kind = tokens.nextToken();
        return switch (kind) {
            case "counter-add" -> new Operation.CounterAdd(tokens.nextToken(), tokens.nextLong());
            case "counter-read" -> new Operation.CounterRead(tokens.nextToken());
            case "set-add" -> new Operation.SetAdd(tokens.nextToken(), tokens.nextToken());
            case "set-remove" -> new Operation.SetRemove(tokens.nextToken(), tokens.nextToken());
            case "set-read" -> new Operation.SetRead(tokens.nextToken());
            case "write" -> new Operation.RegisterWrite(tokens.nextToken(), tokens.nextToken());
            case "read" -> new Operation.RegisterRead(tokens.nextToken());
            case "cas" -> new Operation.CompareAndSet(tokens.nextToken(), tokens.nextToken(), tokens.nextToken());
            case "put-if-absent" -> new Operation.CompareAndSet(tokens.nextToken(), null, tokens.nextToken());
            case "send" -> new Operation.Send(tokens.nextToken(), tokens.nextToken(), tokens.nextLong());
            default -> throw new IllegalArgumentException("an operation must be a known one, was " + kind);
        };
    }

    private static Result parseResult(LineTokens tokens) {
        String kind = tokens.nextToken();
        return switch (kind) {
            case "done" -> new Result.Done();
            case "count" -> new Result.Count(tokens.nextLong());
            case "elements" -> parseElements(tokens);
            case "value" -> new Result.Value(tokens.nextToken());
            case "absent" -> new Result.Value(null);
            case "swapped" -> new Result.Swapped();
            case "mismatch" -> new Result.Mismatch();
            default -> throw new IllegalArgumentException("a result must be a known one, was " + kind);
        };
    }

    private static Result parseElements(LineTokens tokens) {
        TreeSet<String> elements = new TreeSet<>();
        while (tokens.hasMore()) {
            elements.add(tokens.nextToken());
        }
        return new Result.Elements(elements);
    }
}
