using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Xunit;

namespace Operator.Tests;

/// <summary>Runs Helm on the store-cluster chart, or on a chart that depends on it.</summary>
static partial class ClusterChart
{
    public static string Location => Repository.At("charts", "store-cluster");

    public static string Guide => File.ReadAllText(Path.Combine(Location, "README.md"));

    /// <summary>The guide's examples of values for a release of the chart itself.</summary>
    public static IEnumerable<string> Examples =>
        GuideBlocks.Where(block => Yaml.Read<JsonObject>(block).ContainsKey("spec"));

    /// <summary>The guide's examples of values for a parent chart.</summary>
    public static IEnumerable<string> ParentExamples =>
        GuideBlocks.Where(block => Yaml.Read<JsonObject>(block).ContainsKey("etcd"));

    static IEnumerable<string> GuideBlocks => YamlBlock().Matches(Guide).Select(block => block.Groups[1].Value);

    /// <summary>Runs Helm with the given YAML as a values file.</summary>
    public static async Task<(int Code, string Output)> HelmAsync(string values, params string[] arguments)
    {
        var file = Path.GetTempFileName();
        try
        {
            await File.WriteAllTextAsync(file, values, TestContext.Current.CancellationToken);
            return await Helm.RunAsync([.. arguments, "--values", file]);
        }
        finally
        {
            File.Delete(file);
        }
    }

    /// <summary>Returns the objects of a release in the namespace shop, including the test pod.</summary>
    public static async Task<IReadOnlyList<JsonObject>> RenderAsync(
        string values,
        string? chart = null,
        string release = "orders",
        params string[] flags
    )
    {
        var (code, output) = await HelmAsync(values, ["template", release, chart ?? Location, "-n=shop", .. flags]);
        Assert.True(code == 0, output);
        return [.. output.Split("---\n").Where(text => text.Trim().Length > 0).Select(Yaml.Read<JsonObject>)];
    }

    /// <summary>Returns Helm's output for values that must be rejected.</summary>
    public static async Task<string> ErrorAsync(string values, string? chart = null, string release = "orders")
    {
        var (code, output) = await HelmAsync(values, "template", release, chart ?? Location);
        Assert.True(code != 0, output);
        return output;
    }

    public static JsonObject OfKind(this IEnumerable<JsonObject> objects, string kind) =>
        Assert.Single(objects, one => (string?)one["kind"] == kind);

    [GeneratedRegex(@"^```yaml\n(.*?)^```", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex YamlBlock();
}
