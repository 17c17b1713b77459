using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Xunit;

namespace Architecture.Tests;

/// <summary>
/// Checks that a type is written in one file. Partial files hide the size of a class and let all of its parts share all
/// of its fields. <c>partial</c> is still allowed for the part that a source generator adds.
/// </summary>
public sealed class PartialTypeTests
{
    [Fact]
    public void Only_RaftNode_is_split_across_files() =>
        Assert.Equal(
            ["Store.Raft.Consensus.RaftNode"],
            Project.All.Values.SelectMany(project => SplitTypes(project.SourceFiles.Select(File.ReadAllText)))
        );

    [Fact]
    public void Types_are_distinguished_by_namespace_enclosing_type_and_type_parameters()
    {
        string[] files =
        [
            "namespace A; partial class Log; partial class Split; partial class One { partial class Inner; }",
            "namespace A; partial class Log<T>; partial class Split; partial class Two { partial class Inner; }",
            "namespace B; partial class Log;",
        ];
        Assert.Equal(["A.Split"], SplitTypes(files));
    }

    /// <summary>Returns the full names of the types that more than one of a project's files declares.</summary>
    static IEnumerable<string> SplitTypes(IEnumerable<string> files) =>
        files.SelectMany(PartialTypes).CountBy(name => name).Where(type => type.Value > 1).Select(type => type.Key);

    static IEnumerable<string> PartialTypes(string source)
    {
        if (!source.Contains("partial", StringComparison.Ordinal))
            return [];
        return CSharpSyntaxTree
            .ParseText(source)
            .GetRoot()
            .DescendantNodes()
            .OfType<TypeDeclarationSyntax>()
            .Where(type => type.Modifiers.Any(SyntaxKind.PartialKeyword))
            .Select(type => string.Join('.', type.AncestorsAndSelf().Reverse().Select(NameOf).OfType<string>()))
            .Distinct();
    }

    static string? NameOf(SyntaxNode node) =>
        node switch
        {
            BaseNamespaceDeclarationSyntax declaration => declaration.Name.ToString(),
            TypeDeclarationSyntax type => $"{type.Identifier}{type.TypeParameterList}",
            _ => null,
        };
}
