namespace Kubernetes.Tests;

/// <summary>Collects the state of a namespace for a failure message, before the namespace is deleted.</summary>
static class WalkDiagnostics
{
    const string Resources = "storeclusters,storetenants,storerestores,storebackups";
    const string Statuses = """jsonpath={range .items[*]}{.kind}/{.metadata.name}: {.status}{"\n"}{end}""";
    const string OperatorPods = "app.kubernetes.io/name=store-operator";
    const int MaxLines = 80;

    public static async Task<string> CollectAsync(string @namespace)
    {
        string[] sections =
        [
            await SectionAsync("Status", @namespace, ["get", Resources, "-o", Statuses]),
            await SectionAsync("Pods, PVCs and Secrets", @namespace, ["get", "pods,pvc,secrets", "-o", "wide"]),
            await SectionAsync("Events", @namespace, ["get", "events", "--sort-by=.lastTimestamp"]),
            await SectionAsync("Operator log", "store-system", ["logs", "-l", OperatorPods, $"--tail={MaxLines / 2}"]),
            await SaveMemberLogsAsync(@namespace),
        ];
        return string.Join('\n', sections);
    }

    static async Task<string> SectionAsync(string title, string @namespace, string[] arguments)
    {
        var result = await Kubectl.TryAsync([.. arguments, "-n", @namespace]);
        return $"--- {title}\n{string.Join('\n', (result.Output + result.Error).Split('\n').TakeLast(MaxLines))}";
    }

    static async Task<string> SaveMemberLogsAsync(string @namespace)
    {
        string[] flags = ["--all-containers", "--prefix", "--ignore-errors", "--tail=500"];
        var logs = await Kubectl.TryAsync(["logs", "-n", @namespace, "-l", "storecluster.io/cluster", .. flags]);
        var file = Path.Combine(
            Directory.CreateDirectory(Repository.At("out/test")).FullName,
            $"{@namespace}-pods.log"
        );
        await File.WriteAllTextAsync(file, logs.Output + logs.Error);
        return $"--- The logs of the members and agents are in {Repository.Relative(file)}";
    }
}
