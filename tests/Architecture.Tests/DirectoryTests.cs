using System.Text.RegularExpressions;
using ArchUnitNET.Loader;
using Xunit;

namespace Architecture.Tests;

/// <summary>
/// Checks that each directory of a product project is a namespace, and that the directories of a project have no
/// circular dependencies.
/// </summary>
public sealed partial class DirectoryTests
{
    /// <summary>
    /// The layers of Store.State, lowest first. A directory may use only the directories of lower layers, and the types
    /// in the project's root. store/README.md describes each directory.
    /// </summary>
    static readonly string[][] StateLayers =
    [
        ["Engine"],
        ["Mvcc"],
        ["Leases", "Time", "Watch"],
        ["Keyspaces", "Membership", "Integrity"],
        ["Requests"],
        ["Auth"],
        ["Views"],
        ["Quotas"],
        ["History"],
        ["Writes", "EtcdFormat"],
        ["Slicing", "Tenants"],
        ["Links"],
        ["Commands"],
        ["StateMachines"],
        ["Replicas", "Salvage"],
    ];

    public static TheoryData<string> ProductProjects =>
        [.. Project.All.Values.Where(project => !project.IsTest).Select(project => project.Name)];

    [Fact]
    public void The_namespace_of_every_file_matches_its_directory() =>
        Assert.Empty(
            from project in Project.All.Values
            from file in project.SourceFiles
            let declared = NamespaceDeclaration().Match(File.ReadAllText(file))
            // Every suite imports the test library, so its parts for only some suites have namespaces of their own.
            where
                project.Name != "Testing" && declared.Success && declared.Groups[1].Value != NamespaceOf(project, file)
            select $"{Repository.Relative(file)}: expected namespace {NamespaceOf(project, file)}"
        );

    [Theory]
    [MemberData(nameof(ProductProjects))]
    [Tier2]
    public void The_directories_of_a_project_have_no_circular_dependencies(string name)
    {
        var cycle = FindCycle(ReferencesBetweenDirectories(Project.All[name]));
        Assert.True(cycle is [], $"These references form a cycle:\n{string.Join('\n', cycle)}");
    }

    [Fact]
    [Tier2]
    public void The_directories_of_the_state_machine_use_only_lower_layers()
    {
        var project = Project.All["Store.State"];
        var layerOf = StateLayers
            .SelectMany((directories, layer) => directories.Select(directory => ($"{project.Name}.{directory}", layer)))
            .Append((project.Name, -1))
            .ToDictionary(StringComparer.Ordinal);

        Assert.Equal(layerOf.Keys.Order(StringComparer.Ordinal), NamespacesOf(project).Order(StringComparer.Ordinal));
        var violations = ReferencesBetweenDirectories(project)
            .Where(reference => layerOf[reference.From] <= layerOf[reference.To])
            .Distinct()
            .ToList();
        Assert.True(
            violations is [],
            $"These references do not point to a lower layer:\n{string.Join('\n', violations)}"
        );
    }

    [Fact]
    public void A_cycle_is_reported_with_its_references()
    {
        Reference[] chain = [new("A", "B", "1"), new("B", "C", "2"), new("A", "C", "3"), new("C", "C", "4")];
        Assert.Empty(FindCycle(chain));
        Assert.Equal(["2", "5"], FindCycle([.. chain, new("C", "B", "5")]).Select(reference => reference.Source));
    }

    static HashSet<string> NamespacesOf(Project project) =>
        project.SourceFiles.Select(file => NamespaceOf(project, file)).ToHashSet(StringComparer.Ordinal);

    static string NamespaceOf(Project project, string file) =>
        project.IsTest
            ? project.Name
            : Path.GetRelativePath(Path.GetDirectoryName(project.DirectoryPath)!, Path.GetDirectoryName(file)!)
                .Replace(Path.DirectorySeparatorChar, '.');

    static IEnumerable<Reference> ReferencesBetweenDirectories(Project project)
    {
        var directories = NamespacesOf(project);
        return CompiledReferences(project)
            .Concat(UsingDirectives(project))
            .Where(reference => reference.From != reference.To)
            .Where(reference => directories.Contains(reference.From) && directories.Contains(reference.To));
    }

    /// <summary>
    /// Returns the references between namespaces in the compiled assembly. The result includes references to an
    /// enclosing namespace, which the source code can make without a <c>using</c> directive.
    /// </summary>
    static IEnumerable<Reference> CompiledReferences(Project project)
    {
        var output = Path.Combine(project.DirectoryPath, "bin", Repository.Configuration, "net11.0");
        var types = new ArchLoader()
            .LoadFilteredDirectory(output, project.AssemblyName + ".dll")
            .Build()
            .Types.ToList();
        Assert.NotEmpty(types);
        return from type in types
            from target in type.Dependencies.Select(dependency => dependency.Target)
            // Generic parameters are skipped, because ArchUnitNET does not report their namespace reliably. It reports
            // either no namespace or the namespace of any type that has a generic parameter of the same name.
            where target is { IsGenericParameter: false, Namespace: not null }
            select new Reference(type.Namespace.FullName, target.Namespace.FullName, $"{type.Name} uses {target.Name}");
    }

    /// <summary>
    /// Returns the references that <c>using</c> directives declare. The result includes references to constants, which
    /// the compiler inlines. Every directive is a real reference, because an unused directive fails the build.
    /// </summary>
    static IEnumerable<Reference> UsingDirectives(Project project) =>
        from file in project.SourceFiles
        from Match directive in UsingDirective().Matches(File.ReadAllText(file))
        select new Reference(NamespaceOf(project, file), directive.Groups[1].Value, Repository.Relative(file));

    /// <summary>Returns the references that form one cycle, or an empty list if there is no cycle.</summary>
    static List<Reference> FindCycle(IEnumerable<Reference> references)
    {
        var edges = references
            .Where(reference => reference.From != reference.To)
            .DistinctBy(reference => (reference.From, reference.To))
            .ToList();
        // A directory without outgoing references cannot be part of a cycle. Once all such directories are removed,
        // every remaining path leads to a cycle.
        bool removed;
        do
        {
            var sources = edges.Select(edge => edge.From).ToHashSet(StringComparer.Ordinal);
            removed = edges.RemoveAll(edge => !sources.Contains(edge.To)) > 0;
        } while (removed);

        List<Reference> path = [];
        for (var next = edges.FirstOrDefault(); next is not null; next = edges.Find(edge => edge.From == path[^1].To))
        {
            if (path.Contains(next))
                return path[path.IndexOf(next)..];
            path.Add(next);
        }
        return [];
    }

    [GeneratedRegex(@"^namespace ([\w.]+);", RegexOptions.Multiline)]
    private static partial Regex NamespaceDeclaration();

    [GeneratedRegex(@"^using ([\w.]+);", RegexOptions.Multiline)]
    private static partial Regex UsingDirective();

    sealed record Reference(string From, string To, string Source)
    {
        public override string ToString() => $"{From} -> {To}: {Source}";
    }
}
