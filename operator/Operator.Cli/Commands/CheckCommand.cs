using System.Text.Json.Nodes;
using Operator.Api;
using Operator.Cli.Kubernetes;
using Operator.Cli.Platform;
using Operator.Core;
using Operator.Core.Backup;
using Operator.Core.Model;
using Operator.Core.Preflight;

namespace Operator.Cli.Commands;

/// <summary>
/// Validates manifests. The API server checks the schema, the CEL rules, and the admission policies in a dry run. The
/// command then runs the operator's own validation on the defaulted objects, which covers the rules that CEL cannot
/// express, and checks each StoreCluster against the limits and proxy variables of its namespace.
/// </summary>
static class CheckCommand
{
    public static readonly Option<string> Filename = new("--filename", "-f")
    {
        Description = "File or directory that contains the manifests, or - to read standard input",
        Required = true,
    };

    public static async Task RunAsync(Invocation run)
    {
        string[] dryRun = ["apply", "--server-side", "--force-conflicts", "--dry-run=server", "--validate=strict"];
        var result = await run.Kubectl.TryAsync([
            .. dryRun,
            "--output=json",
            $"--filename={run.Parsed.GetValue(Filename)}",
        ]);
        var verdicts = new List<Verdict>();
        foreach (var item in Kubectl.Items(result.Output))
            verdicts.Add(await JudgeAsync(run.Kubectl, item));
        var isValid = result.Succeeded && verdicts.TrueForAll(verdict => verdict.Error is null);
        run.ExitCode = isValid ? 0 : 1;
        if (run.PrintsJson)
            Terminal.PrintJson(new { valid = isValid, objects = verdicts });
        else
            verdicts.ForEach(Print);
    }

    sealed record Verdict(string Kind, string Name, string? Error, IReadOnlyList<string> Warnings);

    static void Print(Verdict verdict)
    {
        Terminal.Print($"{verdict.Kind} {verdict.Name}: {verdict.Error ?? "ok"}");
        foreach (var warning in verdict.Warnings)
            Terminal.Print($"  warning: {warning}");
    }

    static async Task<Verdict> JudgeAsync(Kubectl kubectl, JsonNode item)
    {
        var findings = (
            (string?)item["apiVersion"] == StoreCluster.ApiVersionText ? (string?)item["kind"] : null
        ) switch
        {
            StoreCluster.KindText => await CheckAsync(kubectl, Kubectl.Read<StoreCluster>(item)),
            StoreBackupSchedule.KindText
                when ScheduleRun.SpecError(Kubectl.Read<StoreBackupSchedule>(item)) is { } error =>
            [
                new Finding(IsError: true, error),
            ],
            _ => [],
        };
        var messages = findings.ToLookup(finding => finding.IsError, finding => finding.Message);
        return new(
            $"{item["kind"]}",
            $"{item["metadata"]?["name"]}",
            messages[true].Any() ? string.Join(". ", messages[true]) : null,
            [.. messages[false]]
        );
    }

    static async Task<List<Finding>> CheckAsync(Kubectl kubectl, StoreCluster cluster)
    {
        if (SpecValidation.Check(Planner.Features, cluster) is { } error)
            return [new(IsError: true, error)];
        var inNamespace = kubectl.InNamespace(cluster.Namespace()) with { Quiet = true };
        var limits = await inNamespace.TryAsync(["get", "limitranges,resourcequotas", "--output=json"]);
        var selector = $"--selector={Labels.ManagedByOperator}";
        var own = await inNamespace.TryAsync(["get", "pods,persistentvolumeclaims", selector, "--output=json"]);
        // A quota cannot be judged without the pods and volumes that already count toward it.
        var failed = new[] { limits, own }.FirstOrDefault(result => !result.Succeeded);
        List<JsonNode> items = failed is null ? [.. Kubectl.Items(limits.Output), .. Kubectl.Items(own.Output)] : [];
        List<T> OfKind<T>(string kind) =>
            [.. items.Where(item => (string?)item["kind"] == kind).Select(Kubectl.Read<T>)];
        var objects = new NamespaceObjects(
            OfKind<V1LimitRange>(V1LimitRange.KubeKind),
            OfKind<V1ResourceQuota>(V1ResourceQuota.KubeKind),
            OfKind<V1Pod>(V1Pod.KubeKind),
            OfKind<V1PersistentVolumeClaim>(V1PersistentVolumeClaim.KubeKind)
        );
        var findings = NamespaceCheck.Run(Planner.Features, cluster, objects);
        if (failed is not null)
            findings.Add(
                new(IsError: false, $"the namespace's limits were not checked: {failed.Error.Split('\n')[0]}")
            );
        return findings;
    }
}
