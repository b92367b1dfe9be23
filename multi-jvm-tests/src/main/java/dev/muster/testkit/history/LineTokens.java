package dev.muster.testkit.history;

import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Joins and splits the space-separated tokens of a transcript line. A percent sign, or any character that is not
 * visible ASCII, is escaped as a percent sign followed by the four hexadecimal digits of its UTF-16 code unit. An empty
 * token is written as a single percent sign.
 */
final class LineTokens {
    private static final String EMPTY_TOKEN = "%";

    private final List<String> tokens;
    private int position;

    private LineTokens(List<String> tokens) {
        this.tokens = tokens;
    }

    static String join(List<String> tokens) {
        return tokens.stream().map(LineTokens::encode).collect(Collectors.joining(" "));
    }

    static LineTokens split(String line) {
        return new LineTokens(List.of(line.split(" ", -1)));
    }

    String nextToken() {
        if (position == tokens.size()) {
            throw new IllegalArgumentException("the line must have more than " + position + " words");
        }
        return decode(tokens.get(position++));
    }

    long nextLong() {
        String token = nextToken();
        try {
            return Long.parseLong(token);
        } catch (NumberFormatException malformed) {
            throw new IllegalArgumentException("word " + position + " must be a number, was " + token, malformed);
        }
    }

    @Nullable
    Long nextLongOrNull() {
        return hasMore() ? (Long) nextLong() : null;
    }

    boolean hasMore() {
        return position < tokens.size();
    }

    private static String encode(String token) {
        if (token.isEmpty()) {
            return EMPTY_TOKEN;
        }
        StringBuilder encoded = new StringBuilder(token.length());
        for (int i = 0; i < token.length(); i++) {
            char unit = token.charAt(i);
            if (unit > ' ' && unit < 0x7f && unit != '%') {
                encoded.append(unit);
            } else {
                encoded.append(String.format("%%%04x", (int) unit));
            }
        }
        return encoded.toString();
    }

    private static String decode(String token) {
        if (token.equals(EMPTY_TOKEN)) {
            return "";
        }
        StringBuilder decoded = new StringBuilder(token.length());
        int from = 0;
        for (int percentIndex = token.indexOf('%'); percentIndex >= 0; percentIndex = token.indexOf('%', from)) {
            decoded.append(token, from, percentIndex).append(decodeEscape(token, percentIndex));
            from = percentIndex + 5;
        }
        return decoded.append(token, from, token.length()).toString();
    }

    private static char decodeEscape(String token, int percentIndex) {
        if (percentIndex + 5 > token.length()) {
            throw new IllegalArgumentException("a percent sign must have four digits after it, was " + token);
        }
        try {
            return (char) Integer.parseInt(token, percentIndex + 1, percentIndex + 5, 16);
        } catch (NumberFormatException malformed) {
            throw new IllegalArgumentException(
                    "a percent sign must have four digits after it, was " + token, malformed);
        }
    }
}
