using System.Formats.Tar;
using System.IO.Compression;
using System.Text;
using System.Text.Json.Nodes;
using Operator.Api;
using Operator.Cli.Kubernetes;
using Operator.Cli.Platform;
using Operator.Core.Backup;
using Operator.Core.Model;

namespace Operator.Cli.Commands;

static class ReportCommand
{
    const string OwnedResources = "statefulsets.apps,pods,services,pvc,pdb,networkpolicies.networking.k8s.io";

    static readonly string[] LogFlags = ["--all-containers", "--ignore-errors", "--prefix", "--tail=5000"];

    public static async Task RunAsync(Invocation run)
    {
        var cluster = await run.GetClusterAsync();
        var name = $"storecluster-{cluster.Name()}-{DateTime.UtcNow:yyyyMMdd-HHmmss}";
        // CreateNew neither overwrites a file nor follows a symbolic link.
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        await using var gzip = new GZipStream(new FileStream($"{name}.tar.gz", options), CompressionLevel.Optimal);
        await using var archive = new TarWriter(gzip);
        await foreach (var (file, text) in CollectAsync(run, cluster))
        {
            var content = new MemoryStream(Encoding.UTF8.GetBytes(Redaction.Text(text)));
            var entry = new PaxTarEntry(TarEntryType.RegularFile, $"{name}/{file}") { DataStream = content };
            await archive.WriteEntryAsync(entry, run.Cancellation);
        }

        Terminal.Print($"{name}.tar.gz");
        Terminal.Note(
            "The report contains no Secrets, but its logs may mention keys and other clusters. Review it before"
                + " sharing."
        );
    }

    /// <summary>
    /// Collects the files of the report. If the user is denied access to a resource, the file for that resource
    /// contains the error from kubectl instead.
    /// </summary>
    static async IAsyncEnumerable<(string File, string Text)> CollectAsync(Invocation run, StoreCluster cluster)
    {
        var kubectl = run.Kubectl with { Quiet = true };
        var name = cluster.Name();
        string[] backups = [Kubectl.Resource<StoreBackup>(), Kubectl.Resource<StoreBackupSchedule>()];
        var requests = string.Join(',', [.. backups, Kubectl.Resource<StoreRestore>()]);
        var members = $"--selector={MemberPod.Selector(cluster)}";
        yield return ("version.txt", await TextAsync(kubectl, "version"));
        yield return ("storecluster.json", await JsonAsync(kubectl, _ => true, Kubectl.Reference<StoreCluster>(name)));
        yield return (
            "objects.json",
            await JsonAsync(kubectl, item => BelongsToCluster(item["metadata"]), OwnedResources, members)
        );
        yield return (
            "backups.json",
            await JsonAsync(kubectl, item => BelongsToCluster(item["spec"]?["clusterRef"]), requests)
        );
        yield return (
            "events.json",
            await JsonAsync(kubectl, item => BelongsToCluster(item["involvedObject"]), "events")
        );
        var system = kubectl.InNamespace(run.Parsed.GetRequiredValue(ConnectionOptions.OperatorNamespace));
        var logs = (await MemberPod.ListAsync(run.Kubectl, cluster))
            .SelectMany(PodNames)
            .Select(pod => (File: pod, From: kubectl, Pods: $"pod/{pod}"))
            .Append(("operator", system, $"--selector=app.kubernetes.io/name={Labels.Operator}"));
        foreach (var (file, from, pods) in logs)
        {
            yield return ($"{file}.log", await TextAsync(from, ["logs", pods, .. LogFlags]));
            yield return ($"{file}.previous.log", await TextAsync(from, ["logs", pods, "--previous", .. LogFlags]));
        }

        string[] PodNames(MemberPod pod) =>
            cluster.Spec.Backup is null || AgentContainer.IsIn(pod.Pod.Spec)
                ? [pod.Member.Pod]
                : [pod.Member.Pod, pod.Member.AgentPod];

        bool BelongsToCluster(JsonNode? reference) => ReservedNames.Contains(name, (string?)reference?["name"] ?? "");
    }

    static async Task<string> JsonAsync(Kubectl kubectl, Func<JsonNode, bool> predicate, params string[] resources)
    {
        var result = await kubectl.TryAsync(["get", .. resources, "--output=json"]);
        var items = Kubectl.Items(result.Output).Where(predicate);
        return Redaction.Json(result.Succeeded ? items : items.Append(new JsonObject { ["error"] = result.Error }));
    }

    static async Task<string> TextAsync(Kubectl kubectl, params string[] arguments)
    {
        var result = await kubectl.TryAsync(arguments);
        return result.Output + result.Error;
    }
}
