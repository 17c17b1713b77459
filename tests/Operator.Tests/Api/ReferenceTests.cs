using System.Diagnostics.Metrics;
using System.Text.Json.Nodes;
using Operator.Api;
using Operator.Controller.Crds;
using Operator.Controller.Instrumentation;
using Operator.Controller.Metrics;
using Operator.Controller.Startup;
using Xunit;

namespace Operator.Tests;

/// <summary>
/// Generates operator/docs/reference.md, which lists every resource field, flag and metric of the operator.
/// </summary>
public sealed class ReferenceTests
{
    const string Command = "UPDATE_GOLDEN=1 dotnet run --project tests/Operator.Tests -- --filter ReferenceTests";

    [Fact]
    public void The_operator_reference_is_up_to_date()
    {
        var page = new ReferencePage("Operator reference", Command);
        page.Paragraph(
            "This page lists the fields of the [custom resources](#storecluster) and the operator's [flags](#flags) and"
                + " [metrics](#metrics). To see the field descriptions for the installed version, run `kubectl explain"
                + " storecluster.spec --recursive`."
        );
        Type[] kinds =
        [
            typeof(StoreCluster),
            typeof(StoreBackup),
            typeof(StoreBackupSchedule),
            typeof(StoreRestore),
            typeof(StoreTenant),
        ];
        var described = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var kind in kinds)
        {
            var schema = CrdBuilder.Build(kind)["spec"]!["versions"]![0]!["schema"]!["openAPIV3Schema"]!;
            page.Heading($"## {kind.Name}");
            page.Paragraph((string)schema["description"]!);
            foreach (var part in new[] { "spec", "status" })
            {
                Describe(page, kind.Name, part, (JsonObject)schema["properties"]![part]!, described);
            }
        }

        page.Heading("## Flags");
        page.Paragraph(OperatorCommand.Root.Description!);
        foreach (var flag in OperatorOptions.Flags)
        {
            var value = flag.GetDefaultValue() is bool on ? $"{on}".ToLowerInvariant() : flag.GetDefaultValue();
            page.Entry($"{flag.Name}={value}", "", flag.Description!);
        }
        foreach (var command in OperatorCommand.Root.Subcommands)
            page.Entry($"store-operator {command.Name}", "", command.Description!);
        page.Heading("## Metrics");
        page.Paragraph("The operator serves Prometheus metrics at `/metrics` on port 8080.");
        foreach (var metric in Metrics())
            page.Entry(metric.Name, "", metric.Description ?? "");
        Assert.True(
            page.MatchesFile(Repository.At("operator", "docs", "reference.md")),
            $"operator/docs/reference.md is out of date: run {Command}"
        );
    }

    /// <summary>
    /// Adds an entry for every field of the schema, except for the PodSpec fields, which Kubernetes documents.
    /// </summary>
    /// <param name="described">
    /// Where the page lists each type, by the schema of its fields. A type with several fields is listed only once.
    /// </param>
    static void Describe(
        ReferencePage page,
        string kind,
        string path,
        JsonObject schema,
        Dictionary<string, string> described
    )
    {
        if (path == "spec.podTemplate.spec")
            return;
        if ((schema["items"] ?? schema["additionalProperties"]) is JsonObject items)
        {
            Describe(page, kind, path + ((string?)schema["type"] == "array" ? "[]" : ".*"), items, described);
            return;
        }
        var fields = schema["properties"] as JsonObject ?? [];
        var type = fields.ToJsonString();
        if (fields.Count > 1 && !described.TryAdd(type, $"`{path}` in [{kind}](#{kind.ToLowerInvariant()})"))
        {
            page.Entry($"{path}.*", "", $"The same fields as {described[type]}.");
            return;
        }
        foreach (var (name, node) in fields)
        {
            var field = (JsonObject)node!;
            page.Entry($"{path}.{name}", TypeSuffix(field), (string?)field["description"] ?? "");
            Describe(page, kind, $"{path}.{name}", field, described);
        }
    }

    static string TypeSuffix(JsonObject field) =>
        field["anyOf"] is not null ? " (quantity)"
        : field["type"] is { } type && (string?)type is not "object" ? $" ({type})"
        : "";

    static IEnumerable<Instrument> Metrics()
    {
        using var meter = new Meter(nameof(ReferenceTests));
        new ClusterMetrics(new(_ => null), new(_ => null), new(_ => null), TimeProvider.System).Export(meter);
        OperatorMetrics.Leader.Observe(() => 0, "store-operator");
        var metrics = new List<Instrument>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter == meter || instrument.Meter.Name == OperatorMetrics.Meter)
                metrics.Add(instrument);
        };
        listener.Start();
        return metrics.DistinctBy(metric => metric.Name).OrderBy(metric => metric.Name, StringComparer.Ordinal);
    }
}
