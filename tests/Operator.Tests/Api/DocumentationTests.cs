using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using k8s;
using Operator.Api;
using Operator.Controller.Crds;
using Operator.Core;
using Operator.Core.Model;
using Xunit;

namespace Operator.Tests;

/// <summary>
/// Verifies that the fields, subcommands, chart values and reasons in the documentation exist, and that the API server
/// would accept the example manifests.
/// </summary>
public sealed partial class DocumentationTests
{
    static readonly Dictionary<string, JsonObject> Schemas = new[]
    {
        typeof(StoreCluster),
        typeof(StoreBackup),
        typeof(StoreBackupSchedule),
        typeof(StoreRestore),
        typeof(StoreTenant),
    }.ToDictionary(
        kind => kind.Name,
        kind =>
            (JsonObject)
                CrdBuilder.Build(kind)["spec"]!["versions"]![0]!["schema"]!["openAPIV3Schema"]!["properties"]!["spec"]!,
        StringComparer.Ordinal
    );

    public static TheoryData<string> Pages =>
        [
            "README.md",
            "operator/README.md",
            "charts/store-operator/README.md",
            .. Directory
                .GetFiles(Repository.At("operator", "docs"), "*.md", SearchOption.AllDirectories)
                .Select(page => Path.GetRelativePath(Repository.Root, page))
                .Order(StringComparer.Ordinal),
        ];

    [Fact]
    public void The_documented_rule_table_lists_every_rule_in_evaluation_order()
    {
        var table = File.ReadAllText(Repository.At("operator/docs/design/rules.md"))
            .Split(["\n| rule |", "\n| Rule |"], StringSplitOptions.None)[1];
        var rows = table.Split("\n\n")[0].Split('\n').Where(row => row.StartsWith("| ", StringComparison.Ordinal));
        Assert.Equal(
            RuleList.All.Select(rule => rule.Name),
            rows.SelectMany(row => row.Split('|')[1].Trim().Split(", "))
        );
    }

    [Theory]
    [MemberData(nameof(Pages))]
    public void The_manifests_on_a_page_are_valid(string page)
    {
        var text = File.ReadAllText(Repository.At(page));
        var objects = YamlBlock()
            .Matches(text)
            .SelectMany(block => block.Groups[1].Value.Split("---\n"))
            .Select(Yaml.Read<JsonObject>);
        foreach (var one in objects)
        {
            // A block without a kind is a fragment of a StoreCluster.
            var kind = (string?)one["kind"] ?? nameof(StoreCluster);
            if (!Schemas.TryGetValue(kind, out var schema) || one["spec"] is null)
                continue;
            Assert.Empty(
                StructuralSchema.Errors(schema, one["spec"], "spec").Concat(UnknownFields(schema, one["spec"], "spec"))
            );
            one["metadata"] ??= new JsonObject { ["name"] = "example" };
            if (kind == nameof(StoreCluster))
                Assert.Null(
                    SpecValidation.Check(Planner.Features, KubernetesJson.Deserialize<StoreCluster>(one.ToJsonString()))
                );
        }

        foreach (var patch in Patch().Matches(text).Cast<Match>())
        {
            var schema = Schemas.Single(one =>
                one.Key.Equals(patch.Groups[1].Value, StringComparison.OrdinalIgnoreCase)
            );
            Assert.Empty(UnknownFields(schema.Value, JsonNode.Parse(patch.Groups[2].Value)!["spec"], "spec"));
        }
    }

    [Theory]
    [MemberData(nameof(Pages))]
    public void The_commands_on_a_page_use_existing_subcommands_flags_and_chart_values(string page)
    {
        var text = File.ReadAllText(Repository.At(page));
        var verbs = Cli.Plugin.Parse([]).RootCommandResult.Command.Subcommands.ToDictionary(verb => verb.Name);
        Assert.All(Subcommand().Matches(text), command =>
        {
            var verb = Assert.Contains(command.Groups["verb"].Value, verbs);
            var flags = verb
                .Options.Concat(Cli.Kubernetes.ConnectionOptions.All)
                .Select(option => option.Name)
                .Append("--help");
            Assert.All(command.Groups["flag"].Captures, flag => Assert.Contains(flag.Value, flags));
        });
        var values = ChartValues.All.Select(value => value.Name).ToHashSet(StringComparer.Ordinal);
        Assert.All(ChartValue().Matches(text), value => Assert.Contains(value.Groups[1].Value, values));
    }

    [Fact]
    public void The_troubleshooting_guide_mentions_only_reasons_that_the_operator_reports()
    {
        var page = File.ReadAllText(Repository.At("operator", "docs", "troubleshooting.md"));
        string[] known =
        [
            .. Reasons.All.Keys.Select(reason => $"{reason}"),
            .. typeof(ConditionTypes).GetFields().Select(type => type.Name),
        ];
        Assert.All(Reason().Matches(page), reason => Assert.Contains(reason.Groups[1].Value, known));
    }

    [Fact]
    public void Every_reason_that_can_stall_is_explained_in_its_linked_troubleshooting_section()
    {
        var page = File.ReadAllText(Repository.At("operator", "docs", "troubleshooting.md"));
        var sections = page.Split("\n## ")
            .ToDictionary(section =>
                $"{Troubleshooting.Page}#{section.Split('\n')[0].ToLowerInvariant().Replace(",", "").Replace(' ', '-')}"
            );
        Assert.All(
            Reasons.All.Keys.Where(reason => reason.GracePeriod is not null || reason.Guide is not null),
            reason => Assert.Contains($"`{reason}`", sections[reason.Guide!], StringComparison.Ordinal)
        );
    }

    /// <summary>Returns the unknown fields, which the API server would silently prune.</summary>
    static IEnumerable<string> UnknownFields(JsonObject schema, JsonNode? value, string path) =>
        value switch
        {
            JsonArray list => list.SelectMany(item => UnknownFields((JsonObject)schema["items"]!, item, $"{path}[]")),
            JsonObject item when schema["properties"] is JsonObject properties => item.SelectMany(field =>
                properties[field.Key] is JsonObject below
                    ? UnknownFields(below, field.Value, $"{path}.{field.Key}")
                    : [$"{path}.{field.Key}: unknown field"]
            ),
            _ => [],
        };

    [GeneratedRegex(@"^```yaml\n(.*?)^```", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex YamlBlock();

    [GeneratedRegex(@"kubectl patch (store\w+) \S+ .*-p '(\{.*\})'")]
    private static partial Regex Patch();

    [GeneratedRegex(@"kubectl storecluster (?<verb>[a-z][-a-z]*)(?: (?<flag>--[a-z][-a-z]*)(?:=\w+)?| -?\w[-:./\w]*)*")]
    private static partial Regex Subcommand();

    [GeneratedRegex(@"--set '?([\w.]+)=")]
    private static partial Regex ChartValue();

    [GeneratedRegex("`([A-Z][a-z]+(?:[A-Z][a-z]+)+)`")]
    private static partial Regex Reason();
}
