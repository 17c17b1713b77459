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
    /// <summary>The deterministic core, its storage and the generated protocol each use a single namespace.</summary>
    static readonly string[] SingleNamespace = ["Store.Raft", "Store.State", "Store.Storage", "Store.Protocol"];

    public static TheoryData<string> ProjectsWithNamespaces =>
        [.. Project.All.Values.Where(HasNamespacePerDirectory).Select(project => project.Name)];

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
    [MemberData(nameof(ProjectsWithNamespaces))]
    public void The_directories_of_a_project_have_no_circular_dependencies(string name)
    {
        var project = Project.All[name];
        var directories = project
            .SourceFiles.Select(file => NamespaceOf(project, file))
            .ToHashSet(StringComparer.Ordinal);
        var cycle = FindCycle(
            CompiledReferences(project)
                .Concat(UsingDirectives(project))
                .Where(reference => directories.Contains(reference.From) && directories.Contains(reference.To))
        );
        Assert.True(cycle is [], $"These references form a cycle:\n{string.Join('\n', cycle)}");
    }

    [Fact]
    public void A_cycle_is_reported_with_its_references()
    {
        Reference[] chain = [new("A", "B", "1"), new("B", "C", "2"), new("A", "C", "3"), new("C", "C", "4")];
        Assert.Empty(FindCycle(chain));
        Assert.Equal(["2", "5"], FindCycle([.. chain, new("C", "B", "5")]).Select(reference => reference.Source));
    }

    static bool HasNamespacePerDirectory(Project project) => !project.IsTest && !SingleNamespace.Contains(project.Name);

    static string NamespaceOf(Project project, string file) =>
        HasNamespacePerDirectory(project)
            ? Path.GetRelativePath(Path.GetDirectoryName(project.DirectoryPath)!, Path.GetDirectoryName(file)!)
                .Replace(Path.DirectorySeparatorChar, '.')
            : project.Name;

    /// <summary>
    /// Returns the references between namespaces in the compiled assembly. The result includes references to an
    /// enclosing namespace, which the source code can make without a <c>using</c> directive.
    /// </summary>
    static IEnumerable<Reference> CompiledReferences(Project project)
    {
        var output = Path.Combine(project.DirectoryPath, "bin", Repository.Configuration, "net10.0");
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
