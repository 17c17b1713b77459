using Xunit;

namespace Architecture.Tests;

/// <summary>
/// Checks that each project references only the projects that it is allowed to. A project may also use the projects
/// that it references transitively.
/// </summary>
public sealed class DependencyTests
{
    static readonly Dictionary<string, string[]> Allowed = new(StringComparer.Ordinal)
    {
        ["Store.Protocol"] = [],
        // Store.Tls contains the only TLS client and certificate validator. It does not depend on ASP.NET Core, so that
        // the kubectl plugin can use it.
        ["Store.Tls"] = [],
        ["Store.Client"] = ["Store.Protocol", "Store.Tls"],
        ["Store.Raft"] = [],
        ["Store.State"] = ["Store.Raft", "Store.Protocol"],
        ["Store.Storage"] = ["Store.State", "Store.Raft"],
        ["Store.Telemetry"] = ["Store.Protocol"],
        ["Store.Net"] = ["Store.Telemetry", "Store.Tls"],
        ["Store.Node"] = ["Store.Net", "Store.Storage"],
        ["Store.Rpc"] = ["Store.Node"],
        ["Store.Api"] = ["Store.Rpc"],
        ["Store.Kubernetes"] = ["Store.Client", "Store.State"],
        ["Store.WebConsole"] = ["Store.Client"],
        ["Store.History"] = ["Store.Api", "Store.Kubernetes"],
        ["Store.Replication"] = ["Store.Api", "Store.Client"],
        ["Store.Cli"] = ["Store.Kubernetes", "Store.Rpc", "Store.WebConsole"],
        ["Store.Config"] = ["Store.Cli", "Store.Replication"],
        ["Store.Backup"] = ["Store.Config"],
        ["Store.Migrate"] = ["Store.Backup"],
        ["Store.Repair"] = ["Store.Backup"],
        ["Store.Kubeadm"] = ["Store.Migrate"],
        ["Store"] = ["Store.History", "Store.Kubeadm", "Store.Repair"],
        ["Operator.Api"] = [],
        ["Operator.Core"] = ["Operator.Api", "Store.Tls"],
        ["Operator.Controller"] = ["Operator.Core", "Store.Client"],
        ["Operator.Cli"] = ["Operator.Core", "Store.WebConsole"],
        ["Store.Simulation"] = ["Store.State", "Store.Raft", "Store.Replication", "Testing"],
        ["Store.Backup.Simulation"] = ["Store.Backup", "Testing"],
        ["Store.Fuzz"] = ["Store", "Testing"],
    };

    public static TheoryData<string> ProductProjects =>
        [.. Project.All.Values.Where(project => !project.IsTest).Select(project => project.Name)];

    [Theory]
    [MemberData(nameof(ProductProjects))]
    public void A_project_has_only_the_allowed_project_references(string name)
    {
        Assert.True(
            Allowed.ContainsKey(name),
            $"{name} is not in the Allowed table; add it with the projects that it may reference"
        );
        Assert.Empty(Project.All[name].References.Except(Allowed[name]));
    }

    /// <summary>A linked source file would bypass the table of allowed references.</summary>
    [Fact]
    public void Product_projects_share_no_source_file_except_the_exit_codes() =>
        Assert.Equal(
            ["Operator.Core: ../../store/Store.Protocol/ExitCode.cs"],
            from project in Project.All.Values
            where !project.IsTest
            from link in System.Xml.Linq.XDocument.Load(project.Path).Descendants("Compile")
            where link.Attribute("Include") is not null
            select $"{project.Name}: {link.Attribute("Include")!.Value}"
        );

    [Theory]
    [InlineData("Store.Simulation")]
    [InlineData("Store.Backup.Simulation")]
    [InlineData("Store.Fuzz")]
    public void A_test_tool_references_only_the_projects_that_it_tests(string name) =>
        Assert.Empty(Project.All[name].References.Except(Allowed[name]));

    [Theory]
    [InlineData("Store.Raft")]
    [InlineData("Store.State")]
    public void The_compiler_enforces_determinism_in_the_core_projects(string name) =>
        Assert.True(Project.All[name].IsDeterministicCore);

    [Fact]
    public void The_Raft_core_has_no_package_references() => Assert.Empty(Project.All["Store.Raft"].Packages);

    /// <summary>A program that only calls members needs neither a web server nor a database.</summary>
    [Fact]
    public void The_client_references_only_client_libraries()
    {
        var client = Project.All["Store.Client"];
        Assert.Empty(client.Packages.Except(["Grpc.Net.Client"]));
        Assert.Empty(System.Xml.Linq.XDocument.Load(client.Path).Descendants("FrameworkReference"));
    }

    [Fact]
    public void The_kubectl_plugin_contains_none_of_the_projects_of_a_member()
    {
        Assert.Equal(
            ["Store.Client", "Store.Protocol", "Store.Tls", "Store.WebConsole"],
            Closure("Operator.Cli")
                .Where(name => name.StartsWith("Store", StringComparison.Ordinal))
                .Distinct(StringComparer.Ordinal)
                .Order(StringComparer.Ordinal)
        );

        static IEnumerable<string> Closure(string name) =>
            Project.All[name].References.SelectMany(Closure).Append(name);
    }

    [Fact]
    public void The_operator_core_references_only_the_allowed_packages()
    {
        string[] allowedPackages = ["KubernetesClient", "Cronos", "Microsoft.CodeAnalysis.BannedApiAnalyzers"];
        Assert.Empty(Project.All["Operator.Core"].Packages.Except(allowedPackages));
    }

    [Fact]
    public void Package_versions_are_managed_centrally()
    {
        var elsewhere = Project.All.Values.Where(project =>
            File.ReadAllText(project.Path).Contains("Version=\"", StringComparison.Ordinal)
        );
        Assert.Empty(elsewhere.Select(project => project.Name));
    }

    [Fact]
    public void Every_project_is_in_the_solution()
    {
        var solution = File.ReadAllText(Path.Combine(Repository.Root, "Operator.sln"));
        Assert.Empty(Project.All.Keys.Where(name => !solution.Contains($"{name}.csproj", StringComparison.Ordinal)));
    }
}
