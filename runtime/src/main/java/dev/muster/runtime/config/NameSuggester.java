package dev.muster.runtime.config;

import java.util.Collection;

/** Suggests the intended name for a misspelled one, for "did you mean" messages. */
final class NameSuggester {
    private NameSuggester() {}

    /** Returns the candidate with the smallest edit distance to {@code name}. The first one wins a tie. */
    static String closestMatch(String name, Collection<String> candidates) {
        String closest = "";
        int minDistance = Integer.MAX_VALUE;
        for (String candidate : candidates) {
            int distance = editDistance(name, candidate);
            if (distance < minDistance) {
                minDistance = distance;
                closest = candidate;
            }
        }
        return closest;
    }

    /** Computes the Levenshtein distance, keeping only one row of the matrix. */
    static int editDistance(String a, String b) {
        int[] row = new int[b.length() + 1];
        for (int j = 0; j <= b.length(); j++) {
            row[j] = j;
        }
        for (int i = 1; i <= a.length(); i++) {
            int diagonal = row[0];
            row[0] = i;
            for (int j = 1; j <= b.length(); j++) {
                int above = row[j];
                int replaced = diagonal + (a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1);
                row[j] = Math.min(replaced, Math.min(above, row[j - 1]) + 1);
                diagonal = above;
            }
        }
        return row[b.length()];
    }
}
