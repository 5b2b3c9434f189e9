/* rules_members.c - doctor's rules about the configuration: two members of one name, and two voters. */
#include "cli/common/cli.h"
#include "cli/doctor/doctor.h"
#include "cli/query/wording.h"

#include <string.h>

void fl__rules_members_namesakes(const struct fl__exam *exam, const struct fl__view *view,
                                 struct fl__findings *out)
{
    const struct fl__survey *survey = &exam->survey;
    if (survey->leader >= survey->count || view->successor.id[0] == '\0')
        return;
    fl__finding_add(out, FL__WARNING, FL__CODE_NAMESAKES, "two members are named %s", view->name);
    fl__finding_say(out, "now", "the original runs at %s; a new node at %s was to replace it, and %s",
                    view->peer_listed, view->successor.peer,
                    view->successor.connected ? "runs too" : "does not answer");
    if (view->successor.connected) {
        fl__finding_say(out, "then", "the new node takes the place once it has caught up");
        fl__finding_say(out, "do", "to keep the original, stop the new node");
    } else {
        fl__finding_say(out, "then", "the leader removes the new node once the original has caught up");
    }
}

/* A learner that does not get a vote by itself; NULL: there is none. */
static const struct fl__view *find_learner(const struct fl__survey *survey)
{
    for (unsigned i = 0; i < survey->count; i++) {
        const struct fl__view *view = &survey->views[i];
        if (view->connected && !view->voter && !view->wants_vote && !view->old_votes)
            return view;
    }
    return NULL;
}

void fl__rules_members_two_voters(const struct fl__exam *exam, struct fl__findings *out)
{
    if (exam->survey.voters != 2)
        return;
    const struct fl__view *learner = find_learner(&exam->survey);
    fl__finding_add(out, FL__WARNING, FL__CODE_TWO_VOTERS, "the cluster has only two voters");
    fl__finding_say(out, "then", "if either of them fails, the cluster is unavailable");
    if (learner != NULL) {
        fl__finding_say(out, "do", "%s member add %s %s%s", exam->program, learner->name, learner->peer,
                        exam->options);
    } else if (exam->is_local) {
        fl__finding_say(out, "do", "%s up 3%s", exam->program, exam->dir_option);
    } else {
        fl__finding_say(out, "do", "add a third node: %s help member", exam->program);
        fl__finding_say(out, "", "a node that is in %s only needs to be started, with an empty directory",
                        FL__WORDING(&exam->survey, MEMBERS));
    }
}
