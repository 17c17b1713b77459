using System.Text.Json.Nodes;
using Operator.Api;
using Operator.Cli.Kubernetes;
using Operator.Cli.Platform;
using Operator.Core;
using Operator.Core.Backup;
using Operator.Core.Model;

namespace Operator.Cli.Commands;

/// <summary>
/// Validates manifests. The API server checks the schema, the CEL rules, and the admission policies in a dry run. The
/// command then runs the operator's own validation on the defaulted objects, which covers the rules that CEL cannot
/// express.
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
        var verdicts = Kubectl
            .Items(result.Output)
            .Select(item => new Verdict($"{item["kind"]}", $"{item["metadata"]?["name"]}", Validate(item)))
            .ToList();
        var isValid = result.Succeeded && verdicts.TrueForAll(verdict => verdict.Error is null);
        run.ExitCode = isValid ? 0 : 1;
        if (run.PrintsJson)
            Terminal.PrintJson(new { valid = isValid, objects = verdicts });
        else
            verdicts.ForEach(verdict => Terminal.Print($"{verdict.Kind} {verdict.Name}: {verdict.Error ?? "ok"}"));
    }

    sealed record Verdict(string Kind, string Name, string? Error);

    static string? Validate(JsonNode item) =>
        ((string?)item["apiVersion"] == StoreCluster.ApiVersionText ? (string?)item["kind"] : null) switch
        {
            StoreCluster.KindText => SpecValidation.Check(Planner.Features, Kubectl.Read<StoreCluster>(item)),
            StoreBackupSchedule.KindText => ScheduleRun.SpecError(Kubectl.Read<StoreBackupSchedule>(item)),
            _ => null,
        };
}
