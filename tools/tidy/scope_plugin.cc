// A Clang plugin that limits clang-tidy's checks to the declarations of the files that match the regular expression
// DOHLE_LINT_FILES. Without it, clang-tidy spends most of its time checking the standard library's templates, and then
// discards those findings.
#include <clang/AST/ASTConsumer.h>
#include <clang/AST/ASTContext.h>
#include <clang/Basic/SourceManager.h>
#include <clang/Frontend/FrontendPluginRegistry.h>
#include <llvm/ADT/DenseMap.h>
#include <llvm/Support/Regex.h>

#include <cstdlib>
#include <memory>
#include <string>
#include <vector>

namespace {

class ScopeConsumer : public clang::ASTConsumer {
 public:
  void HandleTranslationUnit(clang::ASTContext& context) override {
    const char* pattern = std::getenv("DOHLE_LINT_FILES");
    if (pattern == nullptr) return;
    const llvm::Regex linted(pattern);
    const clang::SourceManager& sources = context.getSourceManager();
    llvm::DenseMap<clang::FileID, bool> is_linted;
    std::vector<clang::Decl*> scope;
    // These exclude the declarations of the precompiled header, which holds only other projects' headers.
    for (clang::Decl* declaration : context.getTranslationUnitDecl()->noload_decls()) {
      const clang::SourceLocation location = sources.getExpansionLoc(declaration->getLocation());
      if (location.isInvalid()) continue;
      const auto [entry, is_new] = is_linted.try_emplace(sources.getFileID(location));
      if (is_new) entry->second = linted.match(sources.getFilename(location));
      if (entry->second) scope.push_back(declaration);
    }
    context.setTraversalScope(scope);
  }
};

class ScopeAction : public clang::PluginASTAction {
 public:
  std::unique_ptr<clang::ASTConsumer> CreateASTConsumer(clang::CompilerInstance&, llvm::StringRef) override {
    return std::make_unique<ScopeConsumer>();
  }
  bool ParseArgs(const clang::CompilerInstance&, const std::vector<std::string>&) override { return true; }
  ActionType getActionType() override { return AddBeforeMainAction; }
};

const clang::FrontendPluginRegistry::Add<ScopeAction> kRegistration("lint-scope", "Limits clang-tidy to some files");

}  // namespace
