package dev.muster.entityapi.codec;

import static dev.muster.entityapi.codec.DrawnBean.pick;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The source of an entity whose state consists of drawn records and beans. {@link DrawnValues} fills and changes it. */
public record DrawnState(int seed) {
    private static final int PARTS = 3;
    private static final List<String> KEYS = List.of("Long", "String", "DayOfWeek");

    private static final String DURABLE = """
            public class SELF extends DurableEntity<SELF, SELF.Part0> {
              MEMBERS
              Effect<String> write(long seed) {
                return save(DrawnValues.change(state(), seed, IN_PLACE)).thenReply(DrawnValues::render);
              }
            }
            """;

    private static final String EVENT_SOURCED = """
            public class SELF extends EventSourcedEntity<SELF, SELF.Part0, SELF.Changed> {
              MEMBERS
              public record Changed(long seed) {}
              Effect<String> write(long seed) { return persist(new Changed(seed)).thenReply(DrawnValues::render); }
              @Override protected Part0 apply(Part0 state, Changed event) {
                return DrawnValues.change(state, event.seed(), IN_PLACE);
              }
            }
            """;

    private static final String MEMBERS = """
            PARTS
            public record Change(long seed, String ending) implements Request<SELF, String> {}
            public SELF() {
              super(DrawnValues.create(Part0.class, SEED));
              on(Change.class, change -> {
                if (change.ending().equals("write")) return write(change.seed());
                String seen = DrawnValues.render(DrawnValues.change(state(), change.seed(), IN_PLACE));
                if (change.ending().equals("throw")) throw new IllegalStateException(seen);
                return change.ending().equals("reject") ? reject(seen) : reply(seen);
              });
            }
            """;

    public String name() {
        return "State" + seed;
    }

    public String source() {
        SplittableRandom random = new SplittableRandom(seed);
        int beanPercent = pick(List.of(0, 50, 100), random);
        String parts = IntStream.range(0, PARTS)
                .mapToObj(part -> drawPart(part, random.nextInt(100) < beanPercent, random))
                .collect(Collectors.joining());
        return "import dev.muster.sharding.*; import dev.muster.entityapi.codec.DrawnValues;\n"
                + "import java.time.*; import java.util.*;\n"
                + (random.nextInt(3) == 0 ? EVENT_SOURCED : DURABLE)
                        .replace("MEMBERS", MEMBERS)
                        .replace("PARTS", parts)
                        .replace("IN_PLACE", String.valueOf(random.nextInt(4) > 0))
                        .replace("SEED", String.valueOf(seed))
                        .replace("SELF", name());
    }

    /** Fields often repeat a type, so that they can share an object. */
    private static String drawPart(int part, boolean isBean, SplittableRandom random) {
        List<String> fields = new ArrayList<>();
        StringBuilder members = new StringBuilder(random.nextInt(6) == 0 ? "transient Object cache;\n" : "");
        String type = drawType(part, 0, random);
        for (int index = random.nextInt(2, 5); index > 0; index--) {
            type = random.nextBoolean() ? type : drawType(part, 0, random);
            String name = pick(List.of("plain", "plain", "plain", "plain", "hashed", "frozen"), random) + index;
            fields.add(type + " " + name);
            members.append((random.nextBoolean()
                            ? "public TYPE NAME;\n"
                            : "private TYPE NAME; public TYPE getCAPITAL() { return NAME; }"
                                    + " public void setCAPITAL(TYPE value) { NAME = value; }\n")
                    .replace("TYPE", type)
                    .replace("CAPITAL", Character.toUpperCase(name.charAt(0)) + name.substring(1))
                    .replace("NAME", name));
        }
        return isBean
                ? "@WireBean public static class Part" + part + " {\n" + members + "}\n"
                : "public record Part" + part + "(" + String.join(", ", fields) + ") {}\n";
    }

    private static String drawType(int part, int depth, SplittableRandom random) {
        List<String> types = new ArrayList<>(List.of(
                "KEY",
                "Date",
                "List<KEY>",
                "Set<KEY>",
                "Set<KEY>",
                "Collection<KEY>",
                "Map<KEY, Long>",
                pick(List.of("SortedSet<KEY>", "EnumSet<DayOfWeek>", "ArrayList<KEY>", "String[]"), random)));
        if (part + 1 < PARTS) {
            types.addAll(List.of("Part" + (part + 1), "Part" + (PARTS - 1)));
        }
        if (depth < 2) {
            types.addAll(List.of("List<ANY>", "Map<KEY, ANY>", "Optional<ANY>"));
            types.add(pick(List.of("SortedMap<KEY, ANY>", "EnumMap<DayOfWeek, ANY>"), random));
            types.add(pick(List.of("Map<KEY, Set<KEY>>", "Map<KEY, Map<KEY, Set<KEY>>>", "Set<Set<KEY>>"), random));
        }
        String type = pick(types, random).replace("KEY", pick(KEYS, random));
        String drawn = type.contains("ANY") ? type.replace("ANY", drawType(part, depth + 1, random)) : type;
        return drawn.contains("Optional<Optional") ? "Optional<Long>" : drawn;
    }
}
