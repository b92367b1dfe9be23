package dev.muster.samples.demo;

import dev.muster.runtime.web.WebRequest;
import java.util.Map;

/**
 * The display name and color that a browser tab sends when it connects.
 *
 * @param name 1 to {@value #MAX_NAME_LENGTH} characters, without control characters
 * @param colour the color, as {@code #rrggbb}
 */
record Guest(String name, String colour) {
    static final int MAX_NAME_LENGTH = 24;

    private static final String DEFAULT_NAME = "Guest";
    private static final String DEFAULT_COLOR = "#7a7f8c";

    /**
     * Reads the guest from the query parameters. Missing or invalid values are replaced, so that they never break the
     * page.
     */
    static Guest fromRequest(WebRequest request) {
        String name = request.query("name").orElse(DEFAULT_NAME).strip().replaceAll("\\p{C}", "");
        int[] characters = name.codePoints().limit(MAX_NAME_LENGTH).toArray();
        String color = request.query("colour").orElse(DEFAULT_COLOR);
        return new Guest(
                characters.length == 0 ? DEFAULT_NAME : new String(characters, 0, characters.length),
                color.matches("#[0-9a-f]{6}") ? color : DEFAULT_COLOR);
    }

    Map<String, String> metadata(String node) {
        return Map.of("name", name, "colour", colour, "node", node);
    }
}
