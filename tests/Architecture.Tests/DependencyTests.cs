using Xunit;

namespace Architecture.Tests;

/// <summary>The allowed project references. A project can also use what those projects reference.</summary>
public sealed class DependencyTests
{
    static readonly Dictionary<string, string[]> Allowed = new(StringComparer.Ordinal)
    {
        ["Store.Protocol"] = [],
        // The one TLS client and validator. It needs no ASP.NET Core, so that the kubectl plugin can use it.
        ["Store.Tls"] = [],
        ["Store.Raft"] = [],
        ["Store.State"] = ["Store.Raft", "Store.Protocol"],
        ["Store.Storage"] = ["Store.State", "Store.Raft"],
        ["Store.Telemetry"] = ["Store.Protocol"],
        ["Store.Net"] = ["Store.Telemetry", "Store.Tls"],
        ["Store.Node"] = ["Store.Net", "Store.Storage"],
        ["Store.Rpc"] = ["Store.Node"],
        ["Store.Api"] = ["Store.Rpc"],
        ["Store.History"] = ["Store.Api", "Store.Agent"],
        ["Store.Agent"] = ["Store.Protocol", "Store.Storage", "Store.Telemetry", "Store.Tls"],
        ["Store"] = ["Store.History"],
        ["Operator.Api"] = [],
        ["Operator.Core"] = ["Operator.Api", "Store.Tls"],
        ["Operator.Controller"] = ["Operator.Core", "Store.Protocol", "Store.Tls"],
        ["Operator.Cli"] = ["Operator.Core", "Store.Tls"],
        ["Store.Simulation"] = ["Store.State", "Store.Raft"],
        ["Store.Fuzz"] = ["Store"],
    };

    public static TheoryData<string> ProductProjects =>
        [.. Repository.Projects.Values.Where(project => !project.IsTest).Select(project => project.Name)];

    [Theory]
    [MemberData(nameof(ProductProjects))]
    public void A_project_references_only_what_the_design_allows(string name)
    {
        Assert.True(Allowed.ContainsKey(name), $"{name} is new: say in this table what it may reference");
        Assert.Empty(Repository.Projects[name].References.Except(Allowed[name]));
    }

    /// <summary>A linked file would bypass the table above.</summary>
    [Fact]
    public void The_only_source_file_that_product_projects_share_is_the_list_of_exit_codes() =>
        Assert.Equal(
            ["Operator.Core: ../../store/Store.Protocol/ExitCode.cs"],
            from project in Repository.Projects.Values
            where !project.IsTest
            from link in System.Xml.Linq.XDocument.Load(project.Path).Descendants("Compile")
            where link.Attribute("Include") is not null
            select $"{project.Name}: {link.Attribute("Include")!.Value}"
        );

    [Theory]
    [InlineData("Store.Simulation")]
    [InlineData("Store.Fuzz")]
    public void A_test_tool_references_only_what_it_tests(string name) =>
        Assert.Empty(Repository.Projects[name].References.Except(Allowed[name]));

    [Theory]
    [InlineData("Store.Raft")]
    [InlineData("Store.State")]
    public void A_core_is_held_to_determinism_by_the_compiler(string name) =>
        Assert.True(Repository.Projects[name].IsDeterministicCore);

    [Fact]
    public void The_raft_core_uses_no_package() => Assert.Empty(Repository.Projects["Store.Raft"].Packages);

    [Fact]
    public void The_operators_core_knows_kubernetes_by_its_models_alone()
    {
        string[] allowedPackages = ["KubernetesClient", "Cronos", "Microsoft.CodeAnalysis.BannedApiAnalyzers"];
        Assert.Empty(Repository.Projects["Operator.Core"].Packages.Except(allowedPackages));
    }

    [Fact]
    public void Every_package_version_stands_in_one_file()
    {
        var elsewhere = Repository.Projects.Values.Where(project =>
            File.ReadAllText(project.Path).Contains("Version=\"", StringComparison.Ordinal)
        );
        Assert.Empty(elsewhere.Select(project => project.Name));
    }

    [Fact]
    public void Every_project_is_in_the_solution()
    {
        var solution = File.ReadAllText(Path.Combine(Repository.Root, "Operator.sln"));
        Assert.Empty(
            Repository.Projects.Keys.Where(name => !solution.Contains($"{name}.csproj", StringComparison.Ordinal))
        );
    }
}
