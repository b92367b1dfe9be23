package dev.muster.benchmarks.measure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class FigureTest {
    @Test
    void ratio_uses_medians_and_ignores_an_outlier() {
        Figure figure = figure(List.of(1.0, 2.0, 90.0), List.of(4.0, 4.0));

        assertThat(figure.ratioTo("pekko")).isEqualTo("0.50");
    }

    @Test
    void small_ratio_is_not_rounded_to_zero() {
        assertThat(figure(List.of(1.0), List.of(400.0)).ratioTo("pekko")).isEqualTo("0.00250");
        assertThat(figure(List.of(1.0), List.of(40.0)).ratioTo("pekko")).isEqualTo("0.025");
        assertThat(figure(List.of(0.0), List.of(40.0)).ratioTo("pekko")).isEqualTo("0.00");
    }

    @Test
    void the_median_of_an_even_number_of_rounds_is_between_the_two_in_the_middle() {
        Figure figure = figure(List.of(9.0, 1.0, 3.0, 4.0), List.of(1.0));

        assertThat(figure.median("muster")).isEqualTo(3.5);
    }

    @Test
    void a_description_has_the_median_and_the_range_if_there_were_several_rounds() {
        Figure figure = figure(List.of(1.25, 3.0), List.of(4000.4));

        assertThat(figure.describe("muster")).isEqualTo("2.13 [1.25..3]");
        assertThat(figure.describe("pekko")).isEqualTo("4000");
    }

    @Test
    void infinite_value_is_shown_as_never_and_has_no_ratio() {
        Figure figure = figure(List.of(Double.POSITIVE_INFINITY), List.of(60.0, Double.POSITIVE_INFINITY));

        assertThat(figure.describe("pekko")).isEqualTo("never [60..never]");
        assertThat(figure.ratioTo("pekko")).isEqualTo("-");
        assertThat(figure(List.of(1.0), List.of(Double.POSITIVE_INFINITY)).ratioTo("pekko"))
                .isEqualTo("-");
    }

    @Test
    void rejects_a_subject_without_rounds() {
        assertThatThrownBy(() -> figure(List.of(), List.of(1.0)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("wall seconds");
    }

    private static Figure figure(List<Double> muster, List<Double> pekko) {
        Map<String, List<Double>> rounds = new LinkedHashMap<>();
        rounds.put("muster", muster);
        rounds.put("pekko", pekko);
        return new Figure("3 nodes", "wall seconds", rounds);
    }
}
