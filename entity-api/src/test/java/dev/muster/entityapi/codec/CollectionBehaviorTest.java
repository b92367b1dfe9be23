package dev.muster.entityapi.codec;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonProperty;
import dev.muster.entityapi.codec.StateStructure.Use;
import dev.muster.sharding.WireBean;
import java.time.DayOfWeek;
import java.time.Instant;
import java.time.LocalDate;
import java.time.Year;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The collections and the defaults of a state behave the same after a restart, or the state is refused. */
class CollectionBehaviorTest {
    private static final String[] NO_TAGS = {};

    record Auction(Map<String, NavigableSet<Integer>> bids) {}

    @WireBean
    public static class Poll {
        public Collection<String> voters = new ArrayList<>();
        public Set<DayOfWeek> days = new HashSet<>();
        public Map<String, Long> recent = new LinkedHashMap<>();
        public List<String[]> tags = new ArrayList<>();
    }

    @WireBean
    public static class Week {
        private final Set<DayOfWeek> days = EnumSet.noneOf(DayOfWeek.class);

        public Set<DayOfWeek> getDays() {
            return days;
        }

        public void setDays(Set<DayOfWeek> added) {
            days.addAll(added);
        }
    }

    @WireBean
    public static class Trial {
        public long endSecond = Instant.now().getEpochSecond() + 86_400;
    }

    @Test
    void a_nested_comparator_is_refused() {
        assertThat(findLoss(new Auction(Map.of("lot", new TreeSet<>(Comparator.reverseOrder())))))
                .hasValueSatisfying(loss -> assertThat(loss).contains("bids", "has a comparator"));
        assertThat(findLoss(new Auction(Map.of("lot", new TreeSet<>())))).isEmpty();
    }

    @Test
    void a_priority_queue_is_refused() {
        Poll poll = new Poll();
        poll.voters = new PriorityQueue<>();

        assertThat(findLoss(poll).orElseThrow()).contains("voters", "differently after a restart");
    }

    @Test
    void a_map_in_access_order_is_refused_and_keeps_its_order() {
        Poll poll = new Poll();
        poll.recent = new LinkedHashMap<>(4, 1, true);
        List.of("b", "c", "a").forEach(key -> poll.recent.put(key, 1L));

        assertThat(findLoss(poll).orElseThrow()).contains("recent");
        assertThat(poll.recent.keySet()).containsExactly("b", "c", "a");
    }

    @Test
    void the_collections_of_a_bean_keep_their_behavior() {
        Poll poll = new Poll();
        poll.voters = new HashSet<>();
        poll.days = EnumSet.of(DayOfWeek.FRIDAY);
        poll.recent = new TreeMap<>();

        Poll copy = copyOf(poll);

        assertThat(findLoss(poll)).isEmpty();
        assertThat(copy.voters).isInstanceOf(Set.class);
        assertThat(copy.days).isInstanceOf(EnumSet.class).containsExactly(DayOfWeek.FRIDAY);
        assertThat(copy.recent).isInstanceOf(TreeMap.class);
    }

    record Teams(Map<String, Set<Integer>> ranks, EnumMap<DayOfWeek, EnumSet<DayOfWeek>> swaps) {}

    @Test
    void the_nested_collections_of_a_record_keep_their_behavior() {
        Teams teams = new Teams(
                new TreeMap<>(Map.of("red", new TreeSet<>(Set.of(2, 1)))),
                new EnumMap<>(Map.of(DayOfWeek.MONDAY, EnumSet.noneOf(DayOfWeek.class))));

        Teams copy = copyOf(teams);

        assertThat(copy).isEqualTo(teams);
        assertThat(copy.ranks()).isInstanceOf(TreeMap.class);
        assertThat(copy.ranks().get("red")).isInstanceOf(TreeSet.class);
    }

    @WireBean
    public static class Club {
        public Map<String, Set<String>> teams = new HashMap<>();
        public Map<String, Map<String, Set<String>>> rooms = new HashMap<>();
        public Map<String, Set<DayOfWeek>> shifts = new HashMap<>();
        public Set<Set<DayOfWeek>> patterns = new HashSet<>();
    }

    @Test
    void a_sorted_set_keeps_its_kind_beside_one_that_was_stored_without_a_note() {
        Club club = new Club();
        club.teams.put("red", new LinkedHashSet<>(List.of("b", "a")));
        club.teams.put("blue", new TreeSet<>());

        Club copy = copyOf(club);

        assertThat(findLoss(club)).isEmpty();
        assertThat(copy.teams.get("red")).containsExactly("b", "a");
        assertThat(copy.teams.get("blue")).isInstanceOf(TreeSet.class);
    }

    @Test
    void nested_collections_keep_their_kinds_beside_empty_ones_and_in_a_set() {
        Club club = new Club();
        club.rooms.put("1", new HashMap<>(Map.of("mon", new TreeSet<>())));
        club.rooms.put("2", new HashMap<>());
        club.shifts.putAll(Map.of("ann", Set.of(), "bob", EnumSet.of(DayOfWeek.MONDAY)));
        club.patterns.addAll(List.of(EnumSet.of(DayOfWeek.MONDAY), EnumSet.of(DayOfWeek.FRIDAY)));

        Club copy = copyOf(club);

        assertThat(findLoss(club)).isEmpty();
        assertThat(copy.rooms.get("1").get("mon")).isInstanceOf(TreeSet.class);
        assertThat(copy.shifts.get("bob")).isInstanceOf(EnumSet.class);
        assertThat(copy.patterns).hasSize(2).hasOnlyElementsOfType(EnumSet.class);
    }

    record Rows(List<Set<String>> rows) {}

    @Test
    void a_note_may_be_longer_than_a_key() {
        List<Set<String>> rows = new ArrayList<>();
        for (int index = 0; index < WireCodec.MAX_KEY_CHARS; index++) {
            rows.add(index % 2 == 0 ? new TreeSet<>() : Set.of());
        }

        List<Set<String>> copy = copyOf(new Rows(rows)).rows();

        assertThat(copy.stream().map(SortedSet.class::isInstance).toList())
                .isEqualTo(rows.stream().map(SortedSet.class::isInstance).toList());
    }

    @Test
    void a_note_is_short_for_uniform_contents_and_absent_for_ordinary_ones() {
        assertThat(keysOf(new Rows(Collections.nCopies(99, Set.of())))).containsExactly("rows");
        assertThat(keysOf(new Rows(Collections.nCopies(99, new TreeSet<>())))).containsExactly("@rows#-s=", "rows");
        assertThat(keysOf(new Rows(List.of(Set.of(), Set.of(), new TreeSet<>()))))
                .containsExactly("@rows#-(2,s)=", "rows");
    }

    private static List<String> keysOf(Rows value) {
        return WireCodec.readTree(TypeCodec.of(Rows.class).encode(value).bytes()).properties().stream()
                .map(Map.Entry::getKey)
                .toList();
    }

    @Test
    void a_wrapper_does_not_hide_eviction_or_a_comparator() {
        Map<String, Long> names = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        names.put("Ann", 1L);
        Poll poll = new Poll();
        poll.voters = Collections.newSetFromMap(new LastTwo<>());

        assertThat(findLoss(poll)).isPresent();
        assertThat(List.<Map<String, Long>>of(
                        Collections.synchronizedMap(new LastTwo<>()),
                        Collections.checkedMap(new LastTwo<>(), String.class, Long.class),
                        Collections.unmodifiableMap(names),
                        Collections.unmodifiableMap(Collections.synchronizedMap(names))))
                .allSatisfy(map -> assertThat(findLoss(pollWith(map))).isPresent());
    }

    @Test
    void a_wrapper_of_an_ordinary_or_sorted_collection_is_accepted() {
        Map<String, Long> descending = new TreeMap<>(Comparator.reverseOrder());
        descending.put("Ann", 1L);

        assertThat(List.<Map<String, Long>>of(
                        Collections.synchronizedMap(new HashMap<>()),
                        Collections.synchronizedMap(new TreeMap<>()),
                        Collections.unmodifiableMap(new HashMap<>()),
                        Collections.unmodifiableMap(new TreeMap<>()),
                        Collections.unmodifiableMap(descending)))
                .allSatisfy(map -> assertThat(findLoss(pollWith(map))).isEmpty());
    }

    @Test
    void a_synchronized_collection_keeps_its_order_for_new_entries() {
        Poll poll = pollWith(Collections.synchronizedMap(new TreeMap<>()));
        poll.days = Collections.synchronizedSet(EnumSet.of(DayOfWeek.FRIDAY));

        Poll copy = copyOf(poll);

        assertThat(copy.recent).isInstanceOf(TreeMap.class);
        assertThat(copy.days).isInstanceOf(EnumSet.class);
    }

    private static Poll pollWith(Map<String, Long> recent) {
        Poll poll = new Poll();
        poll.recent = recent;
        return poll;
    }

    private static final class LastTwo<V> extends LinkedHashMap<String, V> {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<String, V> eldest) {
            return size() > 2;
        }
    }

    record Unordered(long rank) {}

    record Ordered(long rank) implements Comparable<Ordered> {
        @Override
        public int compareTo(Ordered other) {
            return Long.compare(rank, other.rank);
        }
    }

    record Before(Set<Ordered> all) {}

    record After(Set<Unordered> all) {}

    @Test
    void a_sorted_set_is_read_by_a_release_whose_elements_have_no_order() {
        Cbor stored = TypeCodec.of(Before.class).encode(new Before(new TreeSet<>(Set.of(new Ordered(1)))));

        assertThat(TypeCodec.of(After.class).decodeStrict(stored)).isEqualTo(new After(Set.of(new Unordered(1))));
    }

    @SuppressWarnings("unchecked") // The codec is that of the value's class.
    private static <T> T copyOf(T value) {
        TypeCodec codec = TypeCodec.of(value.getClass());
        return (T) Objects.requireNonNull(codec.decode(codec.encodeForStorage(value)));
    }

    @Test
    void an_evicting_map_is_refused() {
        Poll poll = new Poll();
        poll.recent = new LastTwo<>();

        assertThat(findLoss(poll).orElseThrow()).contains("recent");
    }

    @Test
    void a_setter_may_restore_the_class_and_an_empty_array_may_be_shared() {
        Poll poll = new Poll();
        poll.tags.addAll(List.of(NO_TAGS, NO_TAGS));

        assertThat(findLoss(poll)).isEmpty();
        assertThat(findLoss(new Week())).isEmpty();
    }

    @Test
    void an_initial_value_that_counts_seconds_is_changing() {
        assertThat(InitialValues.isChanging(Trial.class, "endSecond")).isTrue();
    }

    @WireBean
    public static class Offer {
        private static final LocalDate FIRST_DAY = LocalDate.of(2000, 1, 1);

        public final String title;
        public final List<Poll> polls;
        public UUID token = UUID.randomUUID();
        public LocalDate lastDay = LocalDate.now(ZoneOffset.UTC).plusDays(30);
        public String day = LocalDate.now(ZoneOffset.UTC).toString();
        public int year = Year.now(ZoneOffset.UTC).getValue();
        public LocalDate firstDay = FIRST_DAY;
        public String language = "en";

        @JsonCreator
        public Offer(@JsonProperty("title") String title, @JsonProperty("polls") List<Poll> polls) {
            this.title = title.strip();
            this.polls = List.copyOf(polls);
        }
    }

    @Test
    void a_changing_initial_value_is_found_in_a_bean_with_constructor_parameters() {
        assertThat(Stream.of("token", "lastDay", "day", "year", "firstDay", "language", "title")
                        .filter(name -> InitialValues.isChanging(Offer.class, name)))
                .containsExactly("token", "lastDay", "day", "year");
    }

    private static Optional<String> findLoss(Object state) {
        TypeCodec codec = TypeCodec.of(state.getClass());
        return new StateStructure(state, Use.COPIED_STATE).findLoss(() -> codec.decode(codec.encodeReadable(state)));
    }
}
