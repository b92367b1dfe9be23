package dev.muster.runtime.api;

import dev.muster.entityapi.json.ProblemType;
import dev.muster.runtime.http.IdempotencyHeaders;
import dev.muster.runtime.http.Utf8;
import dev.muster.sharding.bridge.OutsideCalls;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Reads the parts of an HTTP request. Every method throws {@link ApiProblem} if its part is invalid. */
final class RequestParser {
    static final String TIMEOUT_HEADER = "Muster-Timeout-Ms";
    static final String WATCH_PARAMETER = "request";
    static final long MAX_TIMEOUT_MILLIS = 300_000;

    private static final Pattern POSITIVE_INTEGER = Pattern.compile("[1-9][0-9]{0,17}");
    private static final Pattern JSON_TYPE = Pattern.compile("application/json", Pattern.CASE_INSENSITIVE);
    private static final Pattern UTF_8 = Pattern.compile("utf-?8|\"utf-?8\"", Pattern.CASE_INSENSITIVE);

    /** RFC 9110, section 5.6.6. The quantifiers are possessive, so a long header needs neither stack nor backtracking. */
    private static final String TOKEN = "[\\w!#$%&'*+.^`|~-]++";

    private static final Pattern PARAMETER =
            Pattern.compile("[ \\t]*+;[ \\t]*+(?:(" + TOKEN + ")=(" + TOKEN + "|\"(?:[^\"\\\\]|\\\\.)*+\"))?+");

    /** The segments of {@code /entities/TYPE/ID/REQUEST}, which may be followed by {@code /watch}. */
    record Target(String type, String id, String request, boolean isWatch) {}

    private RequestParser() {}

    static Target parseTarget(String rawPath) {
        String[] segments = rawPath.split("/", 7);
        boolean isWatch = segments.length == 6 && segments[5].equals("watch");
        if ((segments.length != 5 && !isWatch) || !segments[0].isEmpty() || !segments[1].equals("entities")) {
            throw new ApiProblem(
                    ProblemType.NOT_EXPOSED,
                    "The path must have the form /entities/TYPE/ID/REQUEST. Avoid slashes in ids, because some servers refuse even an escaped one. See /openapi.json.");
        }
        return new Target(
                unescape(segments[2], "path"), unescape(segments[3], "path"), unescape(segments[4], "path"), isWatch);
    }

    /**
     * Returns the body after checking that it is declared as JSON. Browsers cannot send that to another site unasked.
     */
    static byte[] readJsonBody(ApiRequest request) {
        Caller caller = request.caller();
        if (request.body().length == 0) {
            return request.body();
        } else if (caller.header("Content-Type")
                .filter(RequestParser::isJsonInUtf8)
                .isEmpty()) {
            throw new ApiProblem(
                    ProblemType.UNSUPPORTED_MEDIA_TYPE, "Send the body in UTF-8, with Content-Type: application/json.");
        } else if (!caller.header("Content-Encoding").orElse("identity").equalsIgnoreCase("identity")) {
            throw new ApiProblem(ProblemType.UNSUPPORTED_MEDIA_TYPE, "The body must not be compressed.");
        }
        return request.body();
    }

    /** Ignores all parameters but the charset, as RFC 8259 defines none. */
    static boolean isJsonInUtf8(String contentType) {
        String header = contentType.strip();
        Matcher matcher = JSON_TYPE.matcher(header);
        if (!matcher.lookingAt()) {
            return false;
        }
        int position = matcher.end();
        matcher.usePattern(PARAMETER);
        while (position < header.length()) {
            if (!matcher.region(position, header.length()).lookingAt()
                    || ("charset".equalsIgnoreCase(matcher.group(1))
                            && !UTF_8.matcher(matcher.group(2)).matches())) {
                return false;
            }
            position = matcher.end();
        }
        return true;
    }

    /**
     * Refuses a watch whose URL has a field of the query as a parameter of its own, because the field would silently get
     * its default. Other parameters are ignored, because pages add tokens and cache busters.
     */
    static void refuseFieldsAsParameters(String rawQuery, Set<String> fields) {
        for (String pair : rawQuery.split("&", -1)) {
            String name = pair.split("=", 2)[0];
            if (fields.contains(name) && !name.equals(WATCH_PARAMETER)) {
                throw ApiProblem.invalid(
                        "the field " + name + " cannot be a parameter of its own; send the query as JSON, as in ?"
                                + WATCH_PARAMETER + "={\"" + name + "\":...}");
            }
        }
    }

    /** Returns the JSON of a watched query, which is a parameter because a browser's EventSource cannot send a body. */
    static byte[] readWatchedQuery(String rawQuery) {
        String prefix = WATCH_PARAMETER + "=";
        List<String> values = Arrays.stream(rawQuery.split("&", -1))
                .filter(pair -> pair.startsWith(prefix))
                .toList();
        if (values.size() > 1) {
            throw ApiProblem.invalid("the query parameter " + WATCH_PARAMETER + " occurs more than once");
        }
        String raw = values.isEmpty() ? "" : values.get(0).substring(prefix.length());
        return unescape(raw.replace('+', ' '), "query").getBytes(StandardCharsets.UTF_8);
    }

    /** Returns how long the caller wants to wait, up to the limit; null if it has not stated that. */
    static @Nullable Duration parseTimeout(Caller caller) {
        String header = singleHeader(caller, TIMEOUT_HEADER);
        if (header != null && !POSITIVE_INTEGER.matcher(header).matches()) {
            throw ApiProblem.invalid(TIMEOUT_HEADER + " must be a positive number of milliseconds");
        }
        return header == null ? null : Duration.ofMillis(Math.min(Long.parseLong(header), MAX_TIMEOUT_MILLIS));
    }

    /** Returns null if the request has no key. */
    static OutsideCalls.@Nullable Key parseIdempotencyKey(Caller caller, Instant receivedAt) {
        try {
            return IdempotencyHeaders.read(name -> singleHeader(caller, name), receivedAt);
        } catch (IllegalArgumentException malformed) {
            throw ApiProblem.invalid(String.valueOf(malformed.getMessage()));
        }
    }

    static @Nullable String singleHeader(Caller caller, String name) {
        List<String> values = caller.headers(name);
        if (values.size() > 1) {
            throw ApiProblem.invalid("the header " + name + " occurs more than once");
        }
        return values.isEmpty() ? null : values.get(0).strip();
    }

    static String unescape(String raw, String part) {
        try {
            return Utf8.unescape(raw, part);
        } catch (IllegalArgumentException malformed) {
            throw ApiProblem.invalid(String.valueOf(malformed.getMessage()));
        }
    }
}
