package dev.muster.spring.views;

import dev.muster.runtime.ViewPage;
import dev.muster.runtime.ViewQuery;
import dev.muster.runtime.web.ServerSentEvents;
import dev.muster.spring.views.Auctions.LotRow;
import java.util.concurrent.CompletionStage;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

@RestController
class LotController {
    private final ViewQuery<LotRow> lots;

    LotController(ViewQuery<LotRow> lots) {
        this.lots = lots.ascending(LotRow::price);
    }

    @GetMapping("/sellers/{name}/lots")
    CompletionStage<ViewPage<LotRow>> list(@PathVariable String name, @RequestParam(defaultValue = "") String after) {
        return lots.where(LotRow::seller).is(name).after(after).page(2);
    }

    @GetMapping("/sellers/{name}/lots/live")
    ServerSentEvents live(@PathVariable String name, @RequestParam(defaultValue = "") String after) {
        return ServerSentEvents.of(
                        lots.where(LotRow::seller).is(name).after(after).watch(2))
                .withPublicAccess();
    }

    @GetMapping("/sellers/{name}/lots/with/{id}")
    CompletionStage<ViewPage<LotRow>> listWith(@PathVariable String name, @PathVariable String id) {
        return lots.where(LotRow::seller).is(name).including(id).page(2);
    }
}
