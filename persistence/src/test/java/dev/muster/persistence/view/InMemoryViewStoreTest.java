package dev.muster.persistence.view;

class InMemoryViewStoreTest extends ViewStoreContract {
    @Override
    protected ViewStore openStore() {
        return new InMemoryViewStore();
    }
}
