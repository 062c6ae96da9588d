// A Clang plugin that limits clang-tidy's checks to the declarations of the files in DOHLE_LINT_FILES, which has one
// relative path on each line. Without it, clang-tidy spends most of its time checking the standard library's templates,
// and then discards those findings.
#include <clang/AST/ASTConsumer.h>
#include <clang/AST/ASTContext.h>
#include <clang/AST/DeclTemplate.h>
#include <clang/Basic/SourceManager.h>
#include <clang/Frontend/CompilerInstance.h>
#include <clang/Frontend/FrontendPluginRegistry.h>
#include <llvm/ADT/DenseMap.h>
#include <llvm/ADT/StringExtras.h>
#include <llvm/ADT/StringSet.h>
#include <llvm/Support/ErrorHandling.h>

#include <cstdlib>
#include <memory>
#include <string>
#include <vector>

namespace {

class ScopeConsumer : public clang::ASTConsumer {
 public:
  ScopeConsumer(const clang::SourceManager& sources, llvm::StringRef paths) : sources_(sources) {
    for (const llvm::StringRef path : llvm::split(paths, '\n')) paths_.insert(path);
  }

  // Clang also passes each instantiated function here.
  bool HandleTopLevelDecl(clang::DeclGroupRef group) override {
    for (clang::Decl* declaration : group) {
      const clang::FunctionDecl* function = declaration->getAsFunction();
      const clang::FunctionDecl* pattern = function != nullptr ? function->getTemplateInstantiationPattern() : nullptr;
      if (pattern != nullptr && is_linted(*pattern) && has_foreign_template(*function)) scope_.push_back(declaration);
    }
    return true;
  }

  void HandleTranslationUnit(clang::ASTContext& context) override {
    // These exclude the declarations of the precompiled header, which holds only other projects' headers.
    for (clang::Decl* declaration : context.getTranslationUnitDecl()->noload_decls()) {
      if (is_linted(*declaration)) scope_.push_back(declaration);
    }
    context.setTraversalScope(scope_);
  }

 private:
  bool is_linted(const clang::Decl& declaration) {
    const clang::SourceLocation location = sources_.getExpansionLoc(declaration.getLocation());
    if (location.isInvalid()) return false;
    const auto [entry, is_new] = is_linted_.try_emplace(sources_.getFileID(location));
    if (is_new) entry->second = ends_with_linted_path(sources_.getFilename(location));
    return entry->second;
  }

  bool ends_with_linted_path(llvm::StringRef file) const {
    while (!file.empty() && !paths_.contains(file)) file = file.split('/').second;
    return !file.empty();
  }

  // The checks reach an instantiation through the first declaration of its template, which may be in another file.
  bool has_foreign_template(const clang::FunctionDecl& function) {
    const clang::FunctionTemplateDecl* own = function.getPrimaryTemplate();
    if (own != nullptr && !is_linted(*own->getCanonicalDecl())) return true;
    for (const clang::DeclContext* context = function.getParent(); context != nullptr; context = context->getParent()) {
      const auto* type = llvm::dyn_cast<clang::ClassTemplateSpecializationDecl>(context);
      if (type != nullptr && !is_linted(*type->getSpecializedTemplate()->getCanonicalDecl())) return true;
    }
    return false;
  }

  const clang::SourceManager& sources_;
  llvm::StringSet<> paths_;
  llvm::DenseMap<clang::FileID, bool> is_linted_;
  std::vector<clang::Decl*> scope_;
};

class ScopeAction : public clang::PluginASTAction {
 public:
  std::unique_ptr<clang::ASTConsumer> CreateASTConsumer(clang::CompilerInstance& compiler, llvm::StringRef) override {
    const char* paths = std::getenv("DOHLE_LINT_FILES");
    if (paths == nullptr) llvm::report_fatal_error("DOHLE_LINT_FILES is not set");
    return std::make_unique<ScopeConsumer>(compiler.getSourceManager(), paths);
  }
  bool ParseArgs(const clang::CompilerInstance&, const std::vector<std::string>&) override { return true; }
  ActionType getActionType() override { return AddBeforeMainAction; }
};

const clang::FrontendPluginRegistry::Add<ScopeAction> kRegistration("lint-scope", "Limits clang-tidy to some files");

}  // namespace
