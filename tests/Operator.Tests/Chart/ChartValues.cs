using System.Globalization;
using Xunit;
using YamlDotNet.RepresentationModel;

namespace Operator.Tests;

/// <summary>Provides a non-default setting for every value of the chart.</summary>
static class ChartValues
{
    /// <summary>
    /// Valid example settings for the chart values whose schema rejects the generic settings from
    /// <see cref="NonDefault"/>.
    /// </summary>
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

    const string CollidingKeys =
        """{"app.kubernetes.io/name":"a","helm.sh/chart":"a","prometheus.io/scrape":"a","""
        + """ "grafana_dashboard":"2","release":"a"}""";

    public static IReadOnlyList<(string Name, string Value)> All { get; } = [.. Read()];

    public static TheoryData<string, string> NonDefaultValues => [.. All];

    public static IEnumerable<string> Flags(params IEnumerable<(string Name, string Value)> values) =>
        values.SelectMany(value => new[] { "--set-json", $"{value.Name}={value.Value}" });

    static IEnumerable<(string, string)> Read()
    {
        var yaml = new YamlStream();
        yaml.Load(new StringReader(File.ReadAllText(Repository.At("charts", "store-operator", "values.yaml"))));
        return Flatten((YamlMappingNode)yaml.Documents[0].RootNode, "");
    }

    static IEnumerable<(string, string)> Flatten(YamlMappingNode map, string path)
    {
        foreach (var (key, value) in map.Children)
        {
            var name = path + ((YamlScalarNode)key).Value!.Replace(".", "\\.", StringComparison.Ordinal);
            if (Examples.TryGetValue(name, out var example))
                yield return (name, example);
            else if (value is YamlMappingNode { Children.Count: > 0 } nested)
            {
                foreach (var found in Flatten(nested, name + "."))
                    yield return found;
            }
            else
                yield return (name, NonDefault(value));
        }
    }

    static string NonDefault(YamlNode value) =>
        value switch
        {
            YamlMappingNode => CollidingKeys,
            YamlSequenceNode => """["a"]""",
            YamlScalarNode { Value: "true" } => "false",
            YamlScalarNode { Value: "false" } => "true",
            YamlScalarNode { Style: YamlDotNet.Core.ScalarStyle.Plain } scalar
                when int.TryParse(scalar.Value, CultureInfo.InvariantCulture, out var number) => $"{number + 1}",
            _ => "\"other\"",
        };
}
