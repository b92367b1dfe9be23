package dev.muster.entityapi.codec;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** The source of a bean with drawn annotations, initial values and setters, and of an entity that stores it. */
record DrawnBean(int seed) {
    private static final List<String> ANNOTATIONS = List.of(
            "",
            "@JsonIgnore",
            "@JsonProperty(\"web_NAME\")",
            "@JsonProperty(access = JsonProperty.Access.READ_ONLY)",
            "@JsonProperty(access = JsonProperty.Access.WRITE_ONLY)");
    private static final List<Kind> KINDS = List.of(
            new Kind("long", "NUMBER"),
            new Kind("String", "\"s\" + NUMBER"),
            new Kind("LocalDate", "LocalDate.ofEpochDay(NUMBER)"),
            new Kind("Date", "new Date(NUMBER)"),
            new Kind("BigDecimal", "BigDecimal.valueOf(NUMBER)"),
            new Kind("ArrayList<Long>", "new ArrayList<>(List.of(NUMBER))"),
            new Kind("HashMap<String, Part>", "new HashMap<>(Map.of(\"key\", Part.of(NUMBER)))"),
            new Kind("Part", "Part.of(NUMBER)"));

    private record Kind(String type, String expression) {
        String valueOf(String number) {
            return expression.replace("NUMBER", number);
        }
    }

    private enum Form {
        SETTERS,
        CONSTRUCTOR,
        BUILDER
    }

    String name() {
        return "Drawn" + seed;
    }

    String source() {
        SplittableRandom random = new SplittableRandom(seed);
        Form form = pick(List.of(Form.SETTERS, Form.SETTERS, Form.CONSTRUCTOR, Form.BUILDER), random);
        List<Kind> kinds = Stream.generate(() -> pick(KINDS, random))
                .limit(random.nextInt(2, 6))
                .toList();
        StringBuilder members = new StringBuilder();
        StringBuilder changes = new StringBuilder();
        StringBuilder assignments = new StringBuilder();
        StringBuilder builder = new StringBuilder();
        List<String> parameters = new ArrayList<>();
        for (int index = 0; index < kinds.size(); index++) {
            Kind kind = kinds.get(index);
            String name = "field" + index;
            UnaryOperator<String> fill = text -> text.replace("TYPE", kind.type())
                    .replace("NAME", name)
                    .replace("getf", "getF")
                    .replace("setf", "setF");
            String initial = pick(List.of("", " = " + kind.valueOf("1L"), " = " + kind.valueOf("day")), random);
            members.append(fill.apply(pick(ANNOTATIONS, random) + " private TYPE NAME" + initial + ";\n"));
            changes.append(
                    fill.apply("if (random.nextBoolean()) NAME = " + kind.valueOf("random.nextLong(3)") + ";\n"));
            if (random.nextInt(5) > 0) {
                members.append(fill.apply("public TYPE getNAME() { return NAME; }\n"));
            }
            String body = "this.NAME = NAME; " + drawSideEffect(kinds, form, random);
            if (form == Form.CONSTRUCTOR) {
                parameters.add(fill.apply("TYPE NAME"));
                assignments.append(fill.apply(body));
            } else if (form == Form.BUILDER) {
                builder.append(fill.apply("public Builder withNAME(TYPE NAME) { " + body.replace("this.", "bean.")
                        + " return this; }\n"));
            } else if (random.nextInt(5) > 0) {
                members.append(fill.apply("public void setNAME(TYPE NAME) { " + body + " }\n"));
            }
        }
        if (form == Form.CONSTRUCTOR) {
            members.append("@JsonCreator Bean(" + String.join(", ", parameters) + ") { " + assignments + " }\n");
        }
        return """
                import com.fasterxml.jackson.annotation.*; import com.fasterxml.jackson.databind.annotation.*;
                import dev.muster.sharding.*; import java.math.*; import java.time.*; import java.util.*;
                public class SELF extends DurableEntity<SELF, SELF.Bean> {
                  public static long day;
                  @WireBean public static class Part {
                    public long number;
                    static Part of(long number) { Part part = new Part(); part.number = number; return part; }
                  }
                  @WireBean HEADER public static class Bean {
                    @JsonIgnore Part first, second;
                    Bean() {}
                    MEMBERS
                    void change(SplittableRandom random) { CHANGES }
                  }
                  public static class Builder { Bean bean = new Bean(); STEPS public Bean build() { return bean; } }
                  public record Change(long seed, String ending) implements Request<SELF, Void> {}
                  public static Object expected;
                  public SELF() {
                    super(new Bean());
                    on(Change.class, change -> {
                      state().change(new SplittableRandom(change.seed()));
                      if (change.ending().equals("reject")) return reject("refused");
                      if (change.ending().equals("throw")) throw new IllegalStateException("refused");
                      if (change.ending().equals("share")) state().first = state().second = Part.of(1);
                      else expected = state();
                      return save(state()).thenDone();
                    });
                  }
                }
                """.replace("SELF", name())
                .replace("HEADER", form == Form.BUILDER ? "@JsonDeserialize(builder = Builder.class)" : "")
                .replace("MEMBERS", members)
                .replace("CHANGES", changes)
                .replace("STEPS", builder);
    }

    private static String drawSideEffect(List<Kind> kinds, Form form, SplittableRandom random) {
        int index = random.nextInt(kinds.size());
        String field = "this.field" + index;
        String inPlace = switch (kinds.get(index).type()) {
            case "Date" -> ".setTime(day);";
            case "ArrayList<Long>" -> ".add(day);";
            case "Part" -> ".number = day;";
            default -> "";
        };
        return pick(
                List.of(
                        "",
                        field + " = " + kinds.get(index).valueOf("day") + ";",
                        inPlace.isEmpty() ? "" : "if (" + field + " != null) " + field + inPlace,
                        form == Form.CONSTRUCTOR ? "" : "if (day % 2 == 1) throw new IllegalArgumentException();"),
                random);
    }

    static <T> T pick(List<T> choices, SplittableRandom random) {
        return choices.get(random.nextInt(choices.size()));
    }
}
