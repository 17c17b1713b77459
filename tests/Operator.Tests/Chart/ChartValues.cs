using System.Globalization;
using Xunit;
using YamlDotNet.RepresentationModel;

namespace Operator.Tests;

/// <summary>Every value of the chart, set to something else than it is.</summary>
static class ChartValues
{
    /// <summary>What their schema takes, and keys that the chart sets itself.</summary>
    static readonly Dictionary<string, string> Examples = new(StringComparer.Ordinal)
    {
        ["image.digest"] = $"\"sha256:{new string('7', 64)}\"",
        ["image.pullPolicy"] = "\"Always\"",
        ["logLevel"] = "\"Debug\"",
        ["imagePullSecrets"] = """[{"name":"a"}]""",
        ["limits.issuers"] = """["Issuer/a"]""",
        ["limits.peerIssuers"] = """["Issuer/a"]""",
        ["limits.snapshotUrls"] = """["https://files.internal/*"]""",
        ["tolerations"] = """[{"key":"a"}]""",
        ["extraEnv"] = """[{"name":"A","value":"b"}]""",
        ["affinity"] = """{"nodeAffinity":{}}""",
        ["metrics.serviceMonitor.interval"] = "\"5s\"",
        ["metrics.podMonitor.interval"] = "\"5s\"",
    };

    const string Colliding =
        """{"app.kubernetes.io/name":"a","helm.sh/chart":"a","prometheus.io/scrape":"a","""
        + """ "grafana_dashboard":"2","release":"a"}""";

    public static IReadOnlyList<(string Name, string Value)> All { get; } = [.. Read()];

    public static TheoryData<string, string> Changed => [.. All];

    public static IEnumerable<string> Flags(params IEnumerable<(string Name, string Value)> values) =>
        values.SelectMany(value => new[] { "--set-json", $"{value.Name}={value.Value}" });

    static IEnumerable<(string, string)> Read()
    {
        var yaml = new YamlStream();
        yaml.Load(new StringReader(File.ReadAllText(Repository.At("charts", "store-operator", "values.yaml"))));
        return Below((YamlMappingNode)yaml.Documents[0].RootNode, "");
    }

    static IEnumerable<(string, string)> Below(YamlMappingNode map, string path)
    {
        foreach (var (key, value) in map.Children)
        {
            var name = path + ((YamlScalarNode)key).Value!.Replace(".", "\\.", StringComparison.Ordinal);
            if (Examples.TryGetValue(name, out var example))
                yield return (name, example);
            else if (value is YamlMappingNode { Children.Count: > 0 } below)
            {
                foreach (var found in Below(below, name + "."))
                    yield return found;
            }
            else
                yield return (name, Other(value));
        }
    }

    static string Other(YamlNode value) =>
        value switch
        {
            YamlMappingNode => Colliding,
            YamlSequenceNode => """["a"]""",
            YamlScalarNode { Value: "true" } => "false",
            YamlScalarNode { Value: "false" } => "true",
            YamlScalarNode { Style: YamlDotNet.Core.ScalarStyle.Plain } scalar
                when int.TryParse(scalar.Value, CultureInfo.InvariantCulture, out var number) => $"{number + 1}",
            _ => "\"other\"",
        };
}
