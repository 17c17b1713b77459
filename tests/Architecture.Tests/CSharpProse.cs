using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.Text;

namespace Architecture.Tests;

/// <summary>Extracts the comments, strings and test names from C# source.</summary>
static class CSharpProse
{
    /// <summary>
    /// Returns the source with everything except comments, strings and test names replaced by '|'. Line numbers are
    /// preserved.
    /// </summary>
    public static string Extract(string source)
    {
        var masked = source
            .Select(c =>
                char.IsWhiteSpace(c) ? c
                : c is '"' or '+' or '$' or '/' ? ' '
                : '|'
            )
            .ToArray();
        var root = CSharpSyntaxTree.ParseText(source).GetRoot();
        foreach (var token in root.DescendantTokens(descendIntoTrivia: true).Where(IsProse))
            Unmask(token.Span);
        foreach (var trivia in root.DescendantTrivia(descendIntoTrivia: true).Where(IsComment))
            Unmask(trivia.Span);
        return new string(masked).Replace('"', ' ');

        void Unmask(TextSpan span) => source.CopyTo(span.Start, masked, span.Start, span.Length);
    }

    static bool IsComment(SyntaxTrivia trivia) =>
        trivia.Kind() is SyntaxKind.SingleLineCommentTrivia or SyntaxKind.MultiLineCommentTrivia;

    static bool IsProse(SyntaxToken token) =>
        token.Kind() switch
        {
            SyntaxKind.IdentifierToken => token.Text.Contains('_', StringComparison.Ordinal),
            SyntaxKind.StringLiteralToken
            or SyntaxKind.Utf8StringLiteralToken
            or SyntaxKind.SingleLineRawStringLiteralToken
            or SyntaxKind.MultiLineRawStringLiteralToken
            or SyntaxKind.InterpolatedStringTextToken
            or SyntaxKind.XmlTextLiteralToken => true,
            _ => false,
        };
}
