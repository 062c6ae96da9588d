// One node of OpenSearch without security, on this machine alone: RunOpenSearch FOLDER HTTP_PORT TRANSPORT_PORT
import java.util.List;
import java.util.Map;
import org.opensearch.Version;
import org.opensearch.common.settings.Settings;
import org.opensearch.node.InternalSettingsPreparer;
import org.opensearch.node.Node;
import org.opensearch.plugins.PluginInfo;
import org.opensearch.transport.Netty4ModulePlugin;

public class RunOpenSearch extends Node {
    private static final PluginInfo NETTY =
        new PluginInfo("transport-netty4", "", "1", Version.CURRENT, "25", Netty4ModulePlugin.class.getName(), List.of(), false);

    private RunOpenSearch(Settings settings) {
        super(InternalSettingsPreparer.prepareEnvironment(settings, Map.of(), null, () -> "search"), List.of(NETTY), false);
    }

    public static void main(String[] arguments) throws Exception {
        var settings = Settings.builder();
        settings.put("path.home", arguments[0]).put("http.port", arguments[1]).put("transport.port", arguments[2]);
        settings.put("network.host", "127.0.0.1").put("discovery.type", "single-node").put("cluster.name", "test");
        settings.put("transport.type", "netty4").put("http.type", "netty4");
        // A test's machine may have few mappings and little disk.
        settings.put("node.store.allow_mmap", false).put("cluster.routing.allocation.disk.threshold_enabled", false);
        new RunOpenSearch(settings.build()).start();
        Thread.currentThread().join();
    }
}
