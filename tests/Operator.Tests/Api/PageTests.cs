using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using k8s;
using Operator.Api;
using Operator.Controller.Crds;
using Operator.Core;
using Operator.Core.Model;
using Xunit;

namespace Operator.Tests;

/// <summary>What the pages for people tell them to write: fields, subcommands, values of the chart and reasons are
/// there, and mean what the API server takes.</summary>
public sealed partial class PageTests
{
    static readonly Dictionary<string, JsonObject> Schemas = new[]
    {
        typeof(StoreCluster),
        typeof(StoreBackup),
        typeof(StoreBackupSchedule),
        typeof(StoreRestore),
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
    public void The_table_of_rules_has_each_rule_in_its_order()
    {
        var table = File.ReadAllText(Repository.At("operator/docs/design/rules.md"))
            .Split("| rule | does | blocks with |")[1];
        var rows = table.Split("\n\n")[0].Split('\n').Where(row => row.StartsWith("| ", StringComparison.Ordinal));
        Assert.Equal(
            new World().View().Rules.Select(rule => rule.Name),
            rows.SelectMany(row => row.Split('|')[1].Trim().Split(", "))
        );
    }

    [Theory]
    [MemberData(nameof(Pages))]
    public void Objects_of_a_page_are_valid(string page)
    {
        var text = File.ReadAllText(Repository.At(page));
        var objects = YamlBlock()
            .Matches(text)
            .SelectMany(block => block.Groups[1].Value.Split("---\n"))
            .Select(Yaml.Read<JsonObject>);
        foreach (var one in objects)
        {
            // Without a kind it is what to add to a StoreCluster.
            var kind = (string?)one["kind"] ?? nameof(StoreCluster);
            if (!Schemas.TryGetValue(kind, out var schema) || one["spec"] is null)
                continue;
            Assert.Empty(
                StructuralSchema.Errors(schema, one["spec"], "spec").Concat(Unknown(schema, one["spec"], "spec"))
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
            Assert.Empty(Unknown(schema.Value, JsonNode.Parse(patch.Groups[2].Value)!["spec"], "spec"));
        }
    }

    [Theory]
    [MemberData(nameof(Pages))]
    public void Commands_of_a_page_have_words_that_there_are(string page)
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
    public void The_reasons_that_a_page_explains_are_the_operators()
    {
        var page = File.ReadAllText(Repository.At("operator", "docs", "trouble.md"));
        string[] known =
        [
            .. Reasons.All.Keys.Select(reason => $"{reason}"),
            .. typeof(ConditionTypes).GetFields().Select(type => type.Name),
        ];
        Assert.All(Reason().Matches(page), reason => Assert.Contains(reason.Groups[1].Value, known));
    }

    [Fact]
    public void Every_reason_that_can_stall_is_explained_in_the_section_that_it_links_to()
    {
        var page = File.ReadAllText(Repository.At("operator", "docs", "trouble.md"));
        var sections = page.Split("\n## ")
            .ToDictionary(section =>
                $"{Troubleshooting.Page}#{section.Split('\n')[0].ToLowerInvariant().Replace(",", "").Replace(' ', '-')}"
            );
        Assert.All(
            Reasons.All.Keys.Where(reason => reason.GracePeriod is not null || reason.Guide is not null),
            reason => Assert.Contains($"`{reason}`", sections[reason.Guide!], StringComparison.Ordinal)
        );
    }

    /// <summary>An API server drops them without a word.</summary>
    static IEnumerable<string> Unknown(JsonObject schema, JsonNode? value, string path) =>
        value switch
        {
            JsonArray list => list.SelectMany(item => Unknown((JsonObject)schema["items"]!, item, $"{path}[]")),
            JsonObject item when schema["properties"] is JsonObject properties => item.SelectMany(field =>
                properties[field.Key] is JsonObject below
                    ? Unknown(below, field.Value, $"{path}.{field.Key}")
                    : [$"{path}.{field.Key}: there is no such field"]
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
