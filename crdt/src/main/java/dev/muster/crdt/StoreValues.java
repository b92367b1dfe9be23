package dev.muster.crdt;

import dev.muster.crdt.causal.Key;
import dev.muster.crdt.keyspace.CounterSlot;
import dev.muster.crdt.keyspace.Slot;
import dev.muster.crdt.keyspace.Store;
import dev.muster.crdt.keyspace.Watching;
import org.jspecify.annotations.Nullable;

/** Handles on the values in a map, or on those that are in none. */
interface StoreValues extends Values {
    Store store();

    Watching watching();

    /** Null for the values that are in none. */
    @Nullable
    Key map();

    private Slot slot(String name, Key.Type type) {
        return store().slot(Store.requireKey(map(), name, type));
    }

    private CounterSlot counter(String name, Key.Type type) {
        return store().counter(Store.requireKey(map(), name, type));
    }

    @Override
    default Counters counters() {
        return new Counters() {
            @Override
            public CounterHandle get(String key) {
                return new SlotCounter(counter(key, Key.Type.COUNTER), store(), watching());
            }

            @Override
            public GrowOnlyCounterHandle growOnly(String key) {
                return new SlotGrowOnlyCounter(counter(key, Key.Type.GROW_ONLY_COUNTER), store(), watching());
            }
        };
    }

    @Override
    default Sets sets() {
        return new Sets() {
            @Override
            public <T> SetHandle<T> get(String key, Element<T> element) {
                return new SlotSet<>(slot(key, Key.Type.SET), element, store(), watching());
            }

            @Override
            public <T> SetHandle<T> removeWins(String key, Element<T> element) {
                return new SlotSet<>(slot(key, Key.Type.REMOVE_WINS_SET), element, store(), watching());
            }

            @Override
            public <T> GrowOnlySetHandle<T> growOnly(String key, Element<T> element) {
                return new SlotSet<>(slot(key, Key.Type.GROW_ONLY_SET), element, store(), watching());
            }
        };
    }

    @Override
    default Registers registers() {
        return new Registers() {
            @Override
            public <T> RegisterHandle<T> get(String key, Element<T> element) {
                return new SlotRegister<>(slot(key, Key.Type.REGISTER), element, store(), watching());
            }

            @Override
            public <T> MultiRegisterHandle<T> multi(String key, Element<T> element) {
                return new SlotMultiRegister<>(slot(key, Key.Type.MULTI_REGISTER), element, store(), watching());
            }
        };
    }

    @Override
    default Flags flags() {
        return new Flags() {
            @Override
            public FlagHandle get(String key) {
                return new SlotFlag(slot(key, Key.Type.FLAG), store(), watching());
            }

            @Override
            public FlagHandle disableWins(String key) {
                return new SlotFlag(slot(key, Key.Type.DISABLE_WINS_FLAG), store(), watching());
            }
        };
    }

    @Override
    default Maps maps() {
        return key -> new SlotMap(slot(key, Key.Type.MAP), store(), watching());
    }

    /** Those in no map. */
    record Outermost(Store store, Watching watching) implements StoreValues {
        @Override
        public @Nullable Key map() {
            return null;
        }
    }
}
