using System.Text.RegularExpressions;
using ArchUnitNET.Loader;
using Xunit;

namespace Architecture.Tests;

/// <summary>Each folder of a product project is a namespace, and the folders of a project form no cycle.</summary>
public sealed partial class FolderTests
{
    /// <summary>The deterministic core, its storage and the generated protocol are one namespace each.</summary>
    static readonly string[] SingleNamespace = ["Store.Raft", "Store.State", "Store.Storage", "Store.Protocol"];

    public static TheoryData<string> ProjectsWithNamespaces =>
        [.. Repository.Projects.Values.Where(HasNamespacePerFolder).Select(project => project.Name)];

    [Fact]
    public void Every_file_has_the_namespace_of_its_folder() =>
        Assert.Empty(
            from project in Repository.Projects.Values
            from file in project.SourceFiles
            let declared = NamespaceDeclaration().Match(File.ReadAllText(file))
            where declared.Success && declared.Groups[1].Value != NamespaceOf(project, file)
            select $"{Repository.Relative(file)}: expected namespace {NamespaceOf(project, file)}"
        );

    [Theory]
    [MemberData(nameof(ProjectsWithNamespaces))]
    public void The_folders_of_a_project_form_no_cycle(string name)
    {
        var project = Repository.Projects[name];
        var folders = project.SourceFiles.Select(file => NamespaceOf(project, file)).ToHashSet(StringComparer.Ordinal);
        var cycle = FindCycle(
            CompiledReferences(project)
                .Concat(UsingDirectives(project))
                .Where(reference => folders.Contains(reference.From) && folders.Contains(reference.To))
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

    static bool HasNamespacePerFolder(Project project) => !project.IsTest && !SingleNamespace.Contains(project.Name);

    static string NamespaceOf(Project project, string file) =>
        HasNamespacePerFolder(project)
            ? Path.GetRelativePath(Path.GetDirectoryName(project.Folder)!, Path.GetDirectoryName(file)!)
                .Replace(Path.DirectorySeparatorChar, '.')
            : project.Name;

    /// <summary>Includes references to an enclosing namespace, which need no using directive.</summary>
    static IEnumerable<Reference> CompiledReferences(Project project)
    {
        var output = Path.Combine(project.Folder, "bin", Repository.Configuration, "net10.0");
        var types = new ArchLoader()
            .LoadFilteredDirectory(output, project.AssemblyName + ".dll")
            .Build()
            .Types.ToList();
        Assert.NotEmpty(types);
        return from type in types
            from target in type.Dependencies.Select(dependency => dependency.Target)
            // ArchUnitNET gives a generic parameter no namespace, or that of any type that has one of this name.
            where target is { IsGenericParameter: false, Namespace: not null }
            select new Reference(type.Namespace.FullName, target.Namespace.FullName, $"{type.Name} uses {target.Name}");
    }

    /// <summary>Includes references to constants, which the compiler inlines. An unused directive fails the
    /// build.</summary>
    static IEnumerable<Reference> UsingDirectives(Project project) =>
        from file in project.SourceFiles
        from Match directive in UsingDirective().Matches(File.ReadAllText(file))
        select new Reference(NamespaceOf(project, file), directive.Groups[1].Value, Repository.Relative(file));

    /// <returns>The references of one cycle, or an empty list.</returns>
    static List<Reference> FindCycle(IEnumerable<Reference> references)
    {
        var edges = references
            .Where(reference => reference.From != reference.To)
            .DistinctBy(reference => (reference.From, reference.To))
            .ToList();
        // A folder that references nothing is in no cycle. Once all of those are removed, every path leads into one.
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
